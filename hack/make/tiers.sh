# tiers.sh: the tiers of tests, each as a call of `node --test`. Sourced, in the project's root. CONTRIBUTING.md says what belongs into which tier.

# begin_tests: from now on the script ends with the failures and the counts of all tiers.
begin_tests() {
  TEST_RESULTS=$(mktemp)
  export TEST_RESULTS
  on_exit 'node test/reporter.ts || failed_tests=1; rm -f "$TEST_RESULTS"; [ -z "${failed_tests:-}" ] || exit 1'
}

# begin_tiers NAME: the same, and the whole output of the tiers goes to dist/NAME.log.
begin_tiers() {
  begin_tests
  export TEST_LOG=dist/$1.log
  mkdir -p dist
  : >"$TEST_LOG"
  echo "The whole output goes to $TEST_LOG."
}

# JOBS: the cores that the tests use. More than four do not help: all stories share one kubelet and one operator.
JOBS=${JOBS:-$(node -p 'Math.min(4, os.availableParallelism())')}

# tier NAME: runs the function NAME. It shows the progress, and then one line with the result.
tier() {
  local failed=0
  start_clock "$1" count_tests "$TEST_LOG" "$(wc -l <"$TEST_LOG")"
  # Without the subshell, Ctrl-C would print the closing lines into the log.
  (run_tier "$1") >>"$TEST_LOG" 2>&1 </dev/null || failed=1
  stop_clock
  tail -n 1 "$TEST_LOG"
  return $failed
}
run_tier() {
  local began=$SECONDS failed=0 mark=✔
  # A tier can run twice, and each run has its own counts.
  local -x TEST_TIER="$1 $began"
  printf '\n── %s\n' "$1"
  "$1" || failed=1 mark=✖
  printf '\n%s %s: %s (%s)\n' $mark "$1" "$(node test/reporter.ts "$TEST_TIER")" "$(passed $((SECONDS - began)))"
  return $failed
}
# tiers NAME...: runs them one after another, and sets the caller's `failed` if one fails.
tiers() {
  local name
  for name; do tier "$name" || failed=1; done
}
# count_tests LOG LINES: the tests that have passed, after the first LINES of the log.
count_tests() { awk -v from="$2" 'NR > from && $1 == "✔" { n++ } END { print "(" n + 0 " passed so far)" }' "$1"; }

# skip_tier NAME REASON: lists a tier as left out in the closing lines.
skip_tier() { printf '{"kind":"skip","title":"%s","reason":"%s"}\n' "$1" "$2" >>"$TEST_RESULTS"; }

# start_tier NAME: runs a tier in the background, with a log of its own. `finish_tier NAME` waits for it.
start_tier() { start_job "$1" run_tier "$1"; }
finish_tier() {
  local failed=0
  start_clock "$1" count_tests "${JOB_LOGS[$1]}" 0
  finish_job "$1" >>"$TEST_LOG" || failed=1
  stop_clock
  tail -n 1 "$TEST_LOG"
  return $failed
}

# start_job NAME CMD...: runs CMD in the background. `finish_job NAME` waits for it, and prints its output.
start_job() {
  declare -gA JOB_LOGS JOB_PIDS
  JOB_LOGS[$1]=$(mktemp)
  set -m # gives the job its own process group, so that all of it can be ended
  "${@:2}" >"${JOB_LOGS[$1]}" 2>&1 </dev/null 8>&- &
  JOB_PIDS[$1]=$!
  set +m
  on_exit "abort_job $1"
}
finish_job() {
  local failed=0
  wait "${JOB_PIDS[$1]}" || failed=1
  JOB_PIDS[$1]=''
  cat "${JOB_LOGS[$1]}"
  return $failed
}
abort_job() {
  local pid=${JOB_PIDS[$1]}
  if [ -n "$pid" ]; then
    kill -KILL -- "-$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    cat "${JOB_LOGS[$1]}" >>"${TEST_LOG:-/dev/null}"
  fi
  rm -f "${JOB_LOGS[$1]}"
}

# A run that hangs is ended after this time, and Node then names the tests that still ran. No slow machine may reach it.
HANG_MINUTES=60

# node_test ARG...: one run of `node --test`.
node_test() {
  local status=0 run=(node)
  # macOS has no `timeout`.
  if command -v timeout >/dev/null; then run=(timeout --foreground --kill-after=10 "${HANG_MINUTES}m" node); fi
  "${run[@]}" --test --import=./test/setup.ts --test-reporter=./test/reporter.ts "$@" 8>&- || status=$?
  # A run can fail although no test did, for example by an error after its last test.
  if [ $status -gt 1 ] || { [ $status = 1 ] && ! grep -q "^{\"kind\":\"failure\".*\"tier\":\"${TEST_TIER:-}\"" "$TEST_RESULTS"; }; then
    printf '{"kind":"failure","title":"node --test ended with code %s","details":"%s"}\n' $status \
      "The files: ${*: -1}\\nThe codes 124 and 137 mean that the run was ended after $HANG_MINUTES minutes. The whole output says more." >>"$TEST_RESULTS"
  fi
  return $status
}

# select_files PATTERN...: sets FILES to the tests that this system can run.
select_files() {
  FILES=("$@")
  [ "$(uname -s)" != Linux ] || return 0
  local portable
  portable=$(node test/portable-files.ts "$@") || exit
  read -ra FILES <<<"$(tr '\n' ' ' <<<"$portable")"
}

# begin_coverage: from now on the tier `units` records which code it runs. Other tiers never do, because some measure memory.
begin_coverage() {
  COVERAGE_DATA=$(mktemp -d)
  on_exit "rm -rf '$COVERAGE_DATA'"
}
# report_coverage: prints the totals, and writes the report. .c8rc.json says which files count.
report_coverage() {
  rm -rf dist/coverage
  c8 report --temp-directory="$COVERAGE_DATA" ${UNIT_FOLDER:+"--include=$UNIT_FOLDER/**"} &&
    echo 'The coverage of each file is in dist/coverage/index.html.'
}

PROGRAMS_WITH_TESTS='crds,lib,operator,sidecar,external,cli,hack'

# Most unit tests take less time than a process needs to start, so many files share a process. Many tests wait, so each core gets two processes.
units() {
  local shards=$((2 * JOBS)) shard pids=() failed=0 name='!(*.memory|*.slow).test.ts'
  select_files "{$PROGRAMS_WITH_TESTS}/**/$name" "test/$name" \
    "test/node-only/{fake-cluster,old-sidecars,outages,scenarios}/**/$name" "test/{support,on-cluster/twin,third-party/apps}/**/$name"
  [ -z "${UNIT_FOLDER:-}" ] || { select_files "$UNIT_FOLDER/**/$name" && shards=1; }
  # V8 reports no branches for code from the compile cache.
  [ -z "${COVERAGE_DATA:-}" ] || local -x NODE_V8_COVERAGE=$COVERAGE_DATA NODE_DISABLE_COMPILE_CACHE=1
  for shard in $(seq $shards); do
    node_test --test-isolation=none --test-shard="$shard/$shards" "${FILES[@]}" 8>&- &
    pids+=($!)
  done
  for shard in "${pids[@]}"; do wait "$shard" || failed=1; done
  return $failed
}
# The simulations create short-lived objects all the time, which a large young heap makes cheap.
SIMULATION_HEAP=(--min-semi-space-size=64 --max-semi-space-size=64)
# All files start at once, so that no long one is left alone at the end.
simulations() { node_test "${SIMULATION_HEAP[@]}" --test-concurrency=8 'test/node-only/simulation/*.test.ts'; }
# These keep a core busy, measure memory or take 10 s and more: each file has a process of its own.
fuzz() {
  select_files 'test/node-only/fuzz/*.test.ts'
  node_test --test-concurrency="$JOBS" "${FILES[@]}"
}
slow() { node_test --test-concurrency="$JOBS" "{$PROGRAMS_WITH_TESTS,test}/**/*.{slow,memory}.test.ts"; }

# The tiers below need a cluster. `api` needs one without our chart.
SIDE_BY_SIDE=--test-concurrency=$((JOBS + 1))
api() { node_test $SIDE_BY_SIDE 'test/on-cluster/api/**/*.test.ts'; }
# These stories share one install of the operator. OPERATOR=shared makes each attempt to change or kill it an error.
promises() { OPERATOR=shared node_test $SIDE_BY_SIDE 'test/on-cluster/promises/**/*.test.ts'; }
# The part of the promises that `make test` runs: a good edit, a rollback and a pause, with and without a sidecar.
rollouts() { OPERATOR=shared node_test $SIDE_BY_SIDE test/on-cluster/promises/{default-probes,outcomes,restart-smallest}.test.ts; }
e2e() { OPERATOR=shared node_test --test-concurrency=$((2 * JOBS)) 'test/on-cluster/e2e/**/*.test.ts'; }
matrix() { OPERATOR=shared node_test test/on-cluster/matrix/matrix.test.ts; }
# `account` installs the chart's admission policies for all namespaces, so it runs alone.
integration() {
  local failed=0
  node_test $SIDE_BY_SIDE 'test/on-cluster/integration/!(account).test.ts' || failed=1
  node_test test/on-cluster/integration/account.test.ts && return $failed
}
disruptive() { node_test --test-concurrency=1 'test/on-cluster/disruptive/**/*.test.ts'; }
# Promise I7 is about a new operator, so its one story cannot run beside others.
new_operator() { OPERATOR=shared node_test test/on-cluster/disruptive/new-operator.test.ts; }
# This story installs the operator and stops it, so it needs a cluster of its own.
# That cluster ends with the story, because even an idle one takes CPU time from the other tiers.
readme() { node_test test/on-cluster/readme/readme.test.ts && cluster_end readme; }
# This story installs the npm package, and from it the operator, so it needs an empty cluster.
package() { node_test test/on-cluster/package/package.test.ts; }
# These look through all that the stories before them have left on the cluster.
hygiene() { node_test --test-concurrency=1 'test/on-cluster/hygiene/**/*.test.ts'; }

# These two need Linux and no root: see hack/local. Each starts and ends a control plane of its own, so it can run beside any tier.
local_api() (
  local_env && node_test --test-global-setup=./test/on-cluster/local/global-setup.ts $SIDE_BY_SIDE 'test/on-cluster/api/**/*.test.ts'
)
local_story() (
  local_env && node_test test/on-cluster/local/rollout.test.ts
)
