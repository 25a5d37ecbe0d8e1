#!/bin/bash
## Run the main tests on another Kubernetes (VERSION=1.37.3, needs Go)
# compat.sh: the tests of the API, the matrix and the demo on a cluster of Kubernetes $VERSION, which is built once (KEEP=1 keeps the last cluster).
. "$(dirname "$0")/../make/lib.sh"
usage() {
  echo "$1  Do: make suite NAME=platforms ONLY=compat VERSION=1.33.4" >&2
  exit 2
}
export VERSION=${VERSION:-1.37.3}
[[ $VERSION =~ ^1\.([0-9]+)\.[0-9]+$ ]] || usage "VERSION=$VERSION is no version of Kubernetes."
minor=${BASH_REMATCH[1]}
[ "$minor" -ge 30 ] || usage "VERSION=$VERSION is too old: Fleet Reload needs Kubernetes 1.30 or newer."
# kube-proxy 1.30 has nftables behind a gate, which later ones do not know any more.
[ "$minor" != 30 ] || export PROXY_EXTRA='featureGates: {NFTablesProxyMode: true}'
needs go
alone compat
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers compat
progress "building Kubernetes $VERSION, once on this machine" test/cluster/build-version.sh "$VERSION"
KUBE_BIN=$(test/cluster/build-version.sh "$VERSION")
export KUBE_BIN

fail() {
  echo "Kubernetes $VERSION: $1." >&2
  exit 1
}
new_fields() { OPERATOR=shared node_test 'test/on-cluster/compat/*.test.ts'; }
if [ "$minor" -ge 37 ]; then
  # These are alpha in 1.37. They only affect objects that use them.
  gates=--feature-gates=StatefulSetRecreateStrategy=true,AtomicWriteVolumeUserFields=true
  export APISERVER_FLAGS="$gates ${APISERVER_FLAGS:-}" KCM_FLAGS="$gates ${KCM_FLAGS:-}"
fi

cluster_fresh compat
tier api || fail 'the tests of the API fail'
cluster_fresh compat
progress 'installing the operator' node test/support/install-shared.ts
[ "$minor" -lt 37 ] || tier new_fields || fail 'the tests of its new fields fail'
tier matrix || fail 'the matrix fails'
cluster_fresh compat
node hack/demo/main.ts || fail 'the demo fails'
echo "Kubernetes $VERSION: the tests of the API, the matrix and the demo pass."
