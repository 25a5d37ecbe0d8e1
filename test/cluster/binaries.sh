#!/bin/bash
# binaries.sh: gets etcd, Kubernetes, CoreDNS and Helm into the cache, once, and prints their folder as its last line.
# They come from conda-forge if micromamba or conda is on the PATH. Otherwise, or with KUBE_FROM=go, they are built from the Go modules in go/.
# KUBE_BIN=DIR uses the programs in DIR. This script may be killed, and may run twice at once.
. "$(dirname "$0")/lib.sh"
options "$@"

from_conda() {
  local prefix=${B%/bin}
  say "installing from conda-forge: ${CONDA_PACKAGES[*]}"
  rm -rf "$prefix"
  "$CONDA" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "${CONDA_PACKAGES[@]}" 7>&- ||
    stop "$(basename "$CONDA") could not install Kubernetes from conda-forge. Check the network, or set KUBE_FROM=go to build it with Go."
  touch "$B/.complete"
}

from_go() {
  command -v go >/dev/null || stop "needs micromamba, conda, or Go 1.25 or later on the PATH"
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
  say "building ${n[*]}"
  if [ ${#n[@]} = 1 ]; then set -- -o "$tmp/${n[0]}"; else set -- -o "$tmp/"; fi
  (cd "$HERE/go/$m" && go build -ldflags "$ld" "$@" "${p[@]}") 2>&1 7>&- | { grep -v '^go: downloading' || true; } >&2 || stop "go build in go/$m failed"
  for x in "${n[@]}"; do mv "$tmp/$x" "$B/$x"; done
}

if [ -n "$(missing_binaries)" ]; then
  [ $FROM != user ] || stop "KUBE_BIN=$B lacks: $(missing_binaries)"
  mkdir -p "$CACHE"
  exec 7>>"$CACHE/binaries-$FROM.lock"
  flock -n 7 || {
    say "waiting for another binaries.sh"
    flock 7
  }
  [ -z "$(missing_binaries)" ] || "from_$FROM"
fi
echo "$B"
