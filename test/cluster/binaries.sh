#!/bin/bash
# binaries.sh: gets etcd, Kubernetes, CoreDNS and Helm into the cache, once, and prints their folder as its last line.
# It tries conda-forge, then the makers' release files, then a build from the Go modules in go/. KUBE_FROM=conda|download|go tries only one.
# KUBE_BIN=DIR uses the programs in DIR. This script may be killed, and may run twice at once.
. "$(dirname "$0")/lib.sh"
options "$@"

from_conda() {
  conda_create "${B%/bin}" "${CONDA_PACKAGES[@]}"
  # etcd 3.4 refuses to start on Arm.
  "$B/etcd" --version >/dev/null || stop "conda-forge's etcd does not run on this machine"
  touch "$B/.complete"
}

from_download() {
  local program path
  for program in $(missing_binaries); do
    say "downloading $program"
    path=$("$HERE/../../hack/make/npm.sh" node hack/install/download.ts "$program" 7>&- | tail -n 1)
    mkdir -p "$B"
    ln -sf "$path" "$B/$program"
  done
}

from_go() {
  has_go || stop "Go 1.25 or later is not on the PATH"
  local free
  free=$(df -Pk "$CACHE" | awk 'NR==2 {print int($4 / 1048576)}')
  [ "$free" -ge 6 ] || stop "a build with Go needs 6 GB of free disk, and $CACHE has $free GB"
  mkdir -p "$B"
  rm -rf "$B"/.tmp.*
  tmp=$(mktemp -d "$B/.tmp.XXXXXX")
  trap 'rm -rf "$tmp"' EXIT
  trap 'exit 130' INT TERM HUP
  # A workspace or GOFLAGS of the caller must not change what is built. Nobody debugs these: no DWARF (-w), no symbols (-s).
  export CGO_ENABLED=0 GOWORK=off GOFLAGS='-mod=readonly -trimpath -buildvcs=false'
  local X=k8s.io/component-base/version c=k8s.io/kubernetes/cmd
  ld="-s -w -X $X.gitVersion=$GO_KUBERNETES -X $X.gitMajor=1 -X $X.gitMinor=35 -X k8s.io/client-go/pkg/version.gitVersion=$GO_KUBERNETES -X helm.sh/helm/v4/internal/version.version=v4.1.4"
  build kubernetes etcd=go.etcd.io/etcd/server/v3
  build kubernetes kubectl=$c/kubectl kube-apiserver=$c/kube-apiserver kube-controller-manager=$c/kube-controller-manager kube-scheduler=$c/kube-scheduler kubelet=$c/kubelet kube-proxy=$c/kube-proxy
  # Helm and CoreDNS pin Kubernetes' versions of the modules that they share with it, so that nothing is compiled twice.
  build coredns coredns=.
  build helm helm=helm.sh/helm/v4/cmd/helm
}

build() { # build MODULE NAME=PACKAGE...: builds the missing programs in one go command, since they share most packages
  local m=$1 p=() n=() x
  shift
  for x; do [ -x "$B/${x%%=*}" ] || {
    n+=("${x%%=*}")
    p+=("${x#*=}")
  }; done
  [ ${#n[@]} -gt 0 ] || return 0
  say "building with Go (6 to 15 minutes, once): ${n[*]}"
  if [ ${#n[@]} = 1 ]; then set -- -o "$tmp/${n[0]}"; else set -- -o "$tmp/"; fi
  (cd "$HERE/go/$m" && go build -ldflags "$ld" "$@" "${p[@]}") 2>&1 7>&- | { grep -v '^go: downloading' || true; } >&2 || stop "go build in go/$m failed"
  for x in "${n[@]}"; do mv "$tmp/$x" "$B/$x"; done
}

try_each_source() {
  local source
  trap 'exit 130' INT # Ctrl-C must not start the next source
  for source in "${SOURCES[@]}"; do
    if KUBE_FROM=$source "$HERE/binaries.sh"; then exit 0; fi
  done
  stop "could not get Kubernetes. Check the network, or install micromamba (https://mamba.readthedocs.io) or Go 1.25 (https://go.dev/dl), or set KUBE_BIN to a folder with: ${PROGRAMS[*]}"
}

if [ -n "$(missing_binaries)" ]; then
  [ "$FROM" != user ] || stop "KUBE_BIN=$B lacks: $(missing_binaries)"
  [ -n "${KUBE_FROM:-}" ] || try_each_source
  mkdir -p "$CACHE"
  exec 7>>"$CACHE/binaries-$FROM.lock"
  flock -n 7 || {
    say "waiting for another binaries.sh"
    flock 7
  }
  [ -z "$(missing_binaries)" ] || "from_$FROM"
fi
echo "$B"
