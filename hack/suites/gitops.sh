#!/bin/bash
## Deliver commits through Argo CD and Flux (ONLY=commits, needs Go)
# gitops.sh: the stories with the real Argo CD, Flux and Argo Rollouts, on one cluster and then on three. ONLY=commits picks by the file's name.
. "$(dirname "$0")/../make/lib.sh"
needs go
alone gitops
packages
cd "$ROOT"
. hack/make/tiers.sh
. test/third-party/gitops/lib.sh
[ "${ONLY:-}" = rollouts ] || gitops_tools
[ "${ONLY:-rollouts}" != rollouts ] || rollouts_tools
begin_tests
failed=0
if [ "${ONLY:-}" != many-clusters ]; then
  cluster_fresh gitops
  node_test --test-concurrency=1 "test/third-party/gitops/${ONLY:-!(many-clusters)}.test.ts" || failed=1
  [ -z "${ONLY:-}" ] || exit $failed
  cluster_down gitops
fi
three_clusters
node_test test/third-party/gitops/many-clusters.test.ts
exit $failed
