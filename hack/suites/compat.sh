#!/bin/bash
## Run the API tests and the demo on another Kubernetes (VERSION=1.33.4, needs Go)
# compat.sh: the tests of the API and the demo on a cluster of Kubernetes $VERSION, which is built once (KEEP=1 keeps the last cluster).
. "$(dirname "$0")/../make/lib.sh"
usage() {
  echo "$1  Do: make suite NAME=compat VERSION=1.33.4" >&2
  exit 2
}
[ -n "${VERSION:-}" ] || usage 'VERSION says which Kubernetes to try.'
[[ $VERSION =~ ^1\.([0-9]+)\.[0-9]+$ ]] || usage "VERSION=$VERSION is no version of Kubernetes."
[ "${BASH_REMATCH[1]}" -ge 30 ] || usage "VERSION=$VERSION is too old: Fleet Reload needs Kubernetes 1.30 or newer."
# kube-proxy 1.30 has nftables behind a gate, which later ones do not know any more.
[ "${BASH_REMATCH[1]}" != 30 ] || export PROXY_EXTRA='featureGates: {NFTablesProxyMode: true}'
needs go
alone compat
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers compat
progress "building Kubernetes $VERSION, once on this machine" test/cluster/build-version.sh "$VERSION"
KUBE_BIN=$(test/cluster/build-version.sh "$VERSION")
export KUBE_BIN

cluster_fresh compat
tier api || {
  echo "Kubernetes $VERSION: the tests of the API fail." >&2
  exit 1
}
cluster_fresh compat
node hack/demo/main.ts || {
  echo "Kubernetes $VERSION: the demo fails." >&2
  exit 1
}
echo "Kubernetes $VERSION: the tests of the API and the demo pass."
