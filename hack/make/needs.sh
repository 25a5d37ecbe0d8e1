#!/bin/bash
# needs.sh packages|cluster|go: what this machine lacks and what to do about it, within 2 s and before anything is downloaded.
#   packages  what npm needs: install, generate, fmt, unit, simulate
#   cluster   that, Debian, root, and a way to get Kubernetes: demo, test, check, cluster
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

has_go() { # Asks outside of a module: inside one, an old go would load a newer one first.
  local version
  version=$(cd / && GOTOOLCHAIN=local go env GOVERSION 2>/dev/null)
  [[ $version =~ ^go1\.([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge 25 ]
}

cluster() {
  if [ "$(uname -s)" != Linux ]; then
    lacks+=("Linux: the Kubernetes here is made of Linux namespaces, and this is $(uname -s).  Do: run it in a Debian virtual machine; \`make install\`, \`make demo\` and \`make test\` run here")
    return
  fi
  [ "$(id -u)" = 0 ] || lacks+=("root, for namespaces, cgroups and containerd; you are $(id -un).  Do: sudo -E env PATH=\"\$PATH\" make …; \`make install\`, \`make demo\` and \`make test\` need no root")
  [ "$(id -u)" != 0 ] || unshare --net --mount true 2>/dev/null || lacks+=("the right to create namespaces.  Do: run it in a virtual machine, or in a privileged container")
  . "$root/test/cluster/lib.sh"
  set +e
  local packages
  packages=$(lacking "${CONTROL_PLANE[@]}" "${NODE_TOO[@]}" | sort -u | xargs)
  [ -z "$packages" ] || command -v apt-get >/dev/null || lacks+=("the programs of Debian's packages $packages, and there is no apt-get here.  Do: install them")
  local missing
  missing=$(missing_binaries)
  if [ -n "$missing" ] && [ $FROM = user ]; then lacks+=("in KUBE_BIN=$KUBE_BIN: $missing.  Do: put them there, or unset KUBE_BIN"); fi
  if [ -n "$missing" ] && [ $FROM = go ]; then
    has_go || lacks+=("a way to get Kubernetes: micromamba, conda, or Go 1.25 or later.  Do: install micromamba (https://mamba.readthedocs.io), which fetches Kubernetes in seconds. Go (https://go.dev/dl) builds it in 6 to 15 minutes")
    local free
    free=$(df -Pk "$(dirname "$(realpath -m "$CACHE")")" 2>/dev/null | awk 'NR==2 {print int($4 / 1048576)}')
    [ "${free:-99}" -ge 6 ] || lacks+=("6 GB of free disk to build Kubernetes with Go: there are $free GB.  Do: free some, or install micromamba")
  fi
}
[ "${1:-packages}" = packages ] || cluster
[ "${1:-}" != go ] || has_go || lacks+=("Go 1.25 or later.  Do: take it from https://go.dev/dl. \`make test\` and \`make demo\` need no Go if micromamba is there")

[ ${#lacks[@]} -gt 0 ] || exit 0
echo "This machine lacks what \`make\` needs for that:" >&2
for l in "${lacks[@]}"; do printf -- '- %s\n' "$l" | fold -s -w 76 | sed '2,$s/^/  /; s/^/  /' >&2; done
exit 2
