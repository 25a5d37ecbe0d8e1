#!/bin/bash
# needs.sh packages|cluster|go: what this machine lacks and what to do about it, within 2 s and before anything is downloaded.
#   packages  what npm needs: install, generate, fmt, unit, simulate
#   cluster   that, Debian, and root with all its rights: demo, test, check, cluster
#   go        all that, and Go: the suites that build other programs
set -uo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
lacks=()
get_node="take it from https://nodejs.org, or run \`micromamba create -p ~/node -c conda-forge nodejs=24\` and put ~/node/bin first on the PATH. Debian 12's package nodejs is too old"
[ "$(uname -s)" != Darwin ] || get_node='brew install node'

if ! command -v npm >/dev/null || ! command -v node >/dev/null; then
  lacks+=("Node.js 20 or later with npm.  Do: $get_node")
elif [ "$(node -p 'process.versions.node.split(".")[0]' 2>/dev/null || echo 0)" -lt 20 ]; then
  lacks+=("Node.js 20 or later: this one is $(node --version 2>/dev/null || echo broken).  Do: $get_node")
fi

# Prints the first right that up.sh needs, and that root lacks here. A container usually lacks all of them.
missing_right() {
  local cgroup=$TRACK/fleet-reload-probe-$$
  if ! unshare --net --mount true; then
    echo 'create namespaces (SYS_ADMIN)'
  elif ! may_create_interfaces; then
    echo 'create network interfaces (NET_ADMIN)'
  elif ! unshare --net sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'; then
    echo 'write to /proc/sys'
  elif ! { mkdir "$cgroup" && rmdir "$cgroup"; }; then
    echo "create cgroups in $TRACK"
  fi
}

may_create_interfaces() {
  if command -v ip >/dev/null; then
    unshare --net ip link add probe0 type veth peer name probe1
  else # up.sh installs `ip` later. NET_ADMIN is capability 12.
    ((0x$(awk '/^CapEff/ {print $2}' /proc/self/status) >> 12 & 1))
  fi
}

cluster() {
  if [ "$(uname -s)" != Linux ]; then
    lacks+=("Linux: the Kubernetes here is made of Linux namespaces, and this is $(uname -s).  Do: run it in a Debian virtual machine; \`make install\`, \`make demo\` and \`make test\` run here")
    return
  fi
  [ "$(id -u)" = 0 ] || lacks+=("root, for namespaces, cgroups and containerd; you are $(id -un).  Do: sudo -EH env PATH=\"\$PATH\" make …; \`make install\`, \`make demo\` and \`make test\` need no root")
  . "$root/test/cluster/lib.sh"
  set +e
  local right=''
  [ "$(id -u)" != 0 ] || right=$(missing_right 2>/dev/null)
  [ -z "$right" ] || lacks+=("the right to $right.  Do: run it in a virtual machine, or in a privileged container")
  local packages
  packages=$(lacking "${CONTROL_PLANE[@]}" "${NODE_TOO[@]}" | sort -u | xargs)
  [ -z "$packages" ] || command -v apt-get >/dev/null || lacks+=("the programs of Debian's packages $packages, and there is no apt-get here.  Do: install them")
  local missing
  missing=$(missing_binaries)
  if [ -n "$missing" ] && [ "$FROM" = user ]; then lacks+=("in KUBE_BIN=$KUBE_BIN: $missing.  Do: put them there, or unset KUBE_BIN"); fi
  [ "$1" != go ] || has_go || lacks+=("Go 1.25 or later.  Do: take it from https://go.dev/dl. \`make test\` and \`make demo\` need no Go")
}
[ "${1:-packages}" = packages ] || cluster "$1"

[ ${#lacks[@]} -gt 0 ] || exit 0
echo "This machine lacks what \`make\` needs for that:" >&2
for l in "${lacks[@]}"; do printf -- '- %s\n' "$l" | fold -s -w 76 | sed '2,$s/^/  /; s/^/  /' >&2; done
exit 2
