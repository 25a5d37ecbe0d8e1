#!/bin/bash
# build-version.sh VERSION: builds Kubernetes VERSION, such as 1.33.4, from the Go module proxy into the cache, once, and prints the folder: KUBE_BIN for up.sh.
# etcd, kubectl, CoreDNS and Helm in it are those of binaries.sh. So are kubelet and kube-proxy beside a newer API server: they may be three minor
# versions older than it, never newer, and the newest kubelet refuses Debian's containerd.
. "$(dirname "$0")/lib.sh"
options "$@"
want=${ARGS[0]:-}
[[ $want =~ ^v?(1\.([0-9]+)\.[0-9]+)$ ]] || stop "'$want' is no version of Kubernetes such as 1.33.4"
v=${BASH_REMATCH[1]}
minor=${BASH_REMATCH[2]}
OUT=$CACHE/kube-v$v
built=(kube-apiserver kube-controller-manager kube-scheduler)
[ "$minor" -gt 35 ] || built+=(kubelet kube-proxy)
there() {
  local b
  for b in "${built[@]}"; do [ -x "$OUT/$b" ] || return 1; done
}
if ! there; then
  command -v go >/dev/null || stop "needs Go 1.25 or later on the PATH"
  mkdir -p "$OUT"
  exec 7<"$OUT"
  flock -n 7 || {
    say "another build of Kubernetes $v is at work, waiting for it" >&2
    flock 7
  }
fi
if ! there; then
  W=$(mktemp -d "$OUT/.tmp.XXXXXX")
  trap 'rm -rf "$W"' EXIT
  trap 'exit 130' INT TERM HUP
  cd "$W"
  # Flags as in binaries.sh.
  export CGO_ENABLED=0 GOWORK=off GOFLAGS='-mod=mod -trimpath -buildvcs=false'
  say "asking the Go module proxy for Kubernetes $v" >&2
  theirs=$(cd / && go mod download -json "k8s.io/kubernetes@v$v" | sed -n 's/.*"GoMod": "\(.*\)".*/\1/p') || true
  [ -n "$theirs" ] || stop "the Go module proxy has no Kubernetes $v: https://kubernetes.io/releases lists the versions"
  # Kubernetes' go.mod has its own modules beside it in a folder; the proxy has them as modules of the same version.
  {
    echo 'module other'
    grep -E '^go ' "$theirs"
    echo "require k8s.io/kubernetes v$v"
    sed -nE "/sample-/!s#^\s*(k8s.io/[a-z-]+) => \./staging/.*#require \1 v0.${v#1.}#p" "$theirs"
  } >go.mod
  say "building Kubernetes $v: ${built[*]}" >&2
  X=k8s.io/component-base/version
  go build -gcflags 'all=-dwarf=false' -ldflags "-s -w -X $X.gitVersion=v$v -X $X.gitMajor=1 -X $X.gitMinor=$minor" -o "$W/" "${built[@]/#/k8s.io/kubernetes/cmd/}" 2>&1 7<&- | { grep -vE '^go: (downloading|found|finding|added)' || true; } >&2 || stop "go build of Kubernetes $v failed"
  for b in "${built[@]}"; do mv "$W/$b" "$OUT/$b"; done
fi
usual=$(KUBE_BIN='' "$HERE/binaries.sh" | tail -n 1)
for b in "${PROGRAMS[@]}"; do [ -x "$OUT/$b" ] || ln -sfn "$usual/$b" "$OUT/$b"; done
echo "$OUT"
