#!/bin/bash
# helm3.sh: gets Helm 3 into the cache, once, and prints its path as its last line. HELM3=FILE uses that program.
# It tries conda-forge, and then the makers' release file.
. "$(dirname "$0")/lib.sh"
[ -z "${HELM3:-}" ] || exec echo "$HELM3"
VERSION=3.19.0
prefix=$CACHE/conda-helm-$VERSION
mkdir -p "$CACHE"
exec 7>>"$prefix.lock"
flock 7
if [ ! -e "$prefix/.complete" ]; then
  (conda_create "$prefix" "kubernetes-helm=$VERSION") ||
    exec "$HERE/../../hack/make/npm.sh" node hack/install/download.ts helm3 7>&-
  touch "$prefix/.complete"
fi
echo "$prefix/bin/helm"
