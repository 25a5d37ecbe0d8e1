#!/bin/bash
## Fill, kill, reboot and drain nodes (ONLY=drained)
# nodes.sh: test/on-cluster/nodes on a cluster of its own, with three nodes that can fail (KEEP=1 keeps it). ONLY=drained picks stories by their titles.
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone nodes
packages
cd "$ROOT"
# Kubernetes' own default. Much of what can go wrong happens before it notices a dead node.
export KCM_FLAGS="--node-monitor-grace-period=50s ${KCM_FLAGS:-}"
trade_memory_for_cpu
NODES=4 cluster_fresh nodes
"$KUBECTL" taint node node-1 node-role.kubernetes.io/control-plane:NoSchedule
unset OPERATOR
progress 'installing the operator' node test/support/install-shared.ts
node --test --test-reporter=spec --test-name-pattern="${ONLY:-.}" test/on-cluster/nodes/nodes.test.ts
