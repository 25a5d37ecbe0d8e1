#!/bin/bash
# all-tests.sh: the tests of `make check`. First those without a cluster, then those of the API and a story for each promise, on one cluster with one install. Then an install from the npm package. All tiers run, whichever of them fail.
# NO_SKIPS=1 makes a skipped test a failure.
# all-tests.sh --extended: then also the other tests that CONTRIBUTING.md lists. KEEP=1 keeps the clusters, which are named test, readme and package.
# TIMINGS=default: only the promises, with the timings of test/support/timings.ts.
. "$(dirname "$0")/lib.sh"
[ "${TIMINGS:-default}" = default ] || {
  echo "TIMINGS is '$TIMINGS'. Its only value is 'default'." >&2
  exit 2
}
extended=''
[ "${1:-}" != --extended ] || extended=1
if [ -n "$extended" ]; then
  needs go
  export HYGIENE=1
else
  needs cluster
fi
alone test
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers test

failed=0

if [ -n "${TIMINGS:-}" ]; then
  trade_memory_for_cpu
  cluster_fresh test
  progress 'installing the operator' node test/support/install-shared.ts --patient
  # These stories mostly wait.
  FILES_AT_ONCE=$((4 * JOBS)) tier shared-operator promises || failed=1
  exit $failed
fi

# The README's story installs the operator and stops it. Its cluster ends with it, because even an idle one takes CPU time from the other tests.
# shellcheck disable=SC2317 # start_job calls it
readme_story() {
  run_tier own-cluster readme || return
  cluster_end readme &>/dev/null || true
}

binaries
start_tier api-server local
begin_coverage
tier node || failed=1
tier own-process simulation || failed=1
report_coverage || failed=1
finish_tier api-server || failed=1
tier api-server api || failed=1
trade_memory_for_cpu
cluster_fresh readme test
# That story mostly waits for two real bakes.
start_job own-cluster readme_story
tier own-process fuzz || failed=1
cluster_env test
tier own-cluster api || failed=1
# The stories of e2e need the chart's own Lease and failure policy.
values=(--patient)
[ -z "$extended" ] || values=()
progress 'installing the operator' node test/support/install-shared.ts "${values[@]}"
tier shared-operator promises || failed=1
# Promise I7 is about a new operator, so its one story cannot run beside the others.
[ -n "$extended" ] || tier shared-operator disruptive/new-operator || failed=1
finish_tier own-cluster || failed=1
cluster_fresh package
tier own-cluster package || failed=1
cluster_end package
[ -n "$extended" ] || exit $failed
cluster_env test

for tool in gitops oldest; do progress "building test/cluster/go/$tool" test/cluster/go-tool.sh --build $tool; done
for tests in e2e matrix; do tier shared-operator $tests || failed=1; done
# The tests in hygiene/ look through all that the stories before them have left on the cluster.
tier own-cluster hygiene || failed=1
tier own-process slow || failed=1
cluster_fresh test
for tests in integration disruptive hygiene; do tier own-cluster $tests || failed=1; done
exit $failed
