#!/bin/bash
## Imitate the rules of OpenShift, AKS and others (ONLY=registry, needs Go)
# platforms.sh: test/on-cluster/platforms on a cluster of its own (KEEP=1 keeps it). Each file installs the chart itself. ONLY=registry picks files by name.
. "$(dirname "$0")/../make/lib.sh"
needs go
alone platforms
packages
cd "$ROOT"
. hack/make/tiers.sh
progress 'building kube-router' test/third-party/neighbours/build.sh
begin_tests
trade_memory_for_cpu
# OpenShift has this plugin on. It demands more rights from a client that changes owner references.
export APISERVER_FLAGS="--enable-admission-plugins=OwnerReferencesPermissionEnforcement ${APISERVER_FLAGS:-}"
cluster_fresh platforms
unset OPERATOR
node_test --test-concurrency=1 "test/on-cluster/platforms/*${ONLY:+$ONLY*}.test.ts"
