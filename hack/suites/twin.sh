#!/bin/bash
## Compare random days of a workload with an unprotected twin (ONLY=seed)
# twin.sh: test/on-cluster/twin on a cluster of its own (KEEP=1 keeps it). test/on-cluster/twin/README.md has the variables.
. "$(dirname "$0")/../make/lib.sh"
needs packages
packages
cd "$ROOT"
[ -z "${PRINT:-}" ] || exec node test/on-cluster/twin/main.ts
# A mistake in a story shows before the cluster starts.
PRINT=1 node test/on-cluster/twin/main.ts >/dev/null
needs cluster
alone twin
# Our webhook may hold a controller's worker for seconds, which must not delay the other stories.
# Deleting a namespace takes hundreds of requests, so only one is deleted at a time.
export KCM_FLAGS="--concurrent-deployment-syncs=20 --concurrent-replicaset-syncs=20 \
  --concurrent-statefulset-syncs=20 --concurrent-namespace-syncs=1 ${KCM_FLAGS:-}"
trade_memory_for_cpu
cluster_fresh twin
unset OPERATOR
progress 'installing the operator' node test/support/install-shared.ts
OWN_CLUSTER=1 node test/on-cluster/twin/main.ts
