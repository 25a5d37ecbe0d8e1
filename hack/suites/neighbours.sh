#!/bin/bash
## Run beside cert-manager, Reloader and others (ONLY="neighbours Reloader", needs Go)
# neighbours.sh: test/third-party/neighbours on a cluster of its own (KEEP=1 keeps it). ONLY="neighbours Reloader" picks stories by a regular expression.
. "$(dirname "$0")/../make/lib.sh"
needs go
alone neighbours
packages
cd "$ROOT"
. hack/make/tiers.sh
progress 'building kube-router, Reloader, cert-manager and External Secrets' test/third-party/neighbours/build.sh
progress "building Istio's injector" test/third-party/neighbours/build-istio.sh
tools=$(test/third-party/neighbours/build.sh | tail -n 1)
begin_tests
trade_memory_for_cpu
cluster_fresh neighbours
progress 'starting the neighbours' test/third-party/neighbours/start.sh "$tools"
progress 'installing the operator' node test/support/install-shared.ts
OPERATOR=shared node_test --test-concurrency=3 --test-name-pattern="${ONLY:-.}" 'test/third-party/neighbours/*.test.ts'
