#!/bin/bash
## Upgrade the operator, and roll it back, during rollouts (OLDER=v0.1.0)
# upgrade.sh: test/on-cluster/upgrade on a cluster of its own (KEEP=1 keeps it). OLDER is the commit to start from.
. "$(dirname "$0")/../make/lib.sh"
cd "$ROOT"
git rev-parse --quiet --verify "${OLDER:-}^{commit}" >/dev/null || {
  echo "OLDER is '${OLDER:-}'. Name the commit to upgrade from: make suite NAME=upgrade OLDER=HEAD~20" >&2
  exit 2
}
needs cluster
alone upgrade
packages
. hack/make/tiers.sh
begin_tests
cluster_fresh upgrade

older=$(mktemp -d)
on_exit "rm -rf '$older'"
export OLDER_CHART=$older/charts/fleet-reload
build_older() {
  git archive "$OLDER" | tar -x -C "$older" &&
    sed -i -E 's/^( +tag:).*/\1 older/' "$OLDER_CHART/values.yaml" &&
    "$older/hack/make/npm.sh" node "$older/hack/images/build.ts" &&
    test/cluster/images.sh --name upgrade "$older"/dist/images/*.tar
}
progress "the images of $OLDER" build_older
node_test test/on-cluster/upgrade/upgrade.test.ts
