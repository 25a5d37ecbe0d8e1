#!/bin/bash
# test.sh: the tests without a cluster, then those of the API and a story for each promise, on one cluster with one install. It ends after the first tier that fails.
# Where that cluster cannot run, it runs the other tests, and says what it left out. NO_SKIPS=1 makes that a failure.
# test.sh --extended: then also the other tests that CONTRIBUTING.md lists, whichever of them fail. KEEP=1 keeps the clusters, which are named test and readme.
. "$(dirname "$0")/lib.sh"
all=''
[ "${1:-}" != --extended ] || all=1
if [ -n "$all" ]; then
  needs go
  export HYGIENE=1
elif [ -n "${NO_SKIPS:-}" ]; then
  needs cluster
elif ! needs cluster 2>/dev/null; then
  exec "$ROOT/hack/make/unit.sh" --instead-of-all
fi
alone test
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tests

# The simulations have a clock of their own, so they can live on the CPU time that other tiers leave.
start_tier simulations 19
tier units
# The README's story waits for two real bakes. It starts after the unit tests, some of which measure time.
trade_memory_for_cpu
cluster_fresh readme test
start_tier readme
tier fuzz
cluster_env test
tier api
progress 'installing the operator' node test/support/install-shared.ts
# Niceness does not protect a cluster's daemons, and stories with pods have deadlines.
finish_tier simulations
tier promises
[ -n "$all" ] || tier new_operator
finish_tier readme
[ -n "$all" ] || exit 0

for tool in gitops oldest; do progress "building test/cluster/go/$tool" test/cluster/go-tool.sh --build $tool; done
failed=0
for name in e2e matrix hygiene slow; do tier $name || failed=1; done
# Tests that change or kill the operator or the API server get a cluster of their own.
cluster_fresh test
for name in integration disruptive hygiene; do tier $name || failed=1; done
exit $failed
