# tiers.sh: the five tiers of tests, which are at the end of this file. Sourced, in the project's root.
# A tier is named for what its tests need. CONTRIBUTING.md says which tests belong to it.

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

# tier NAME [TESTS...]: runs tests of a tier, as in `tier shared-operator promises`. It shows the progress, and then one line with the result.
tier() {
  local failed=0
  start_clock "$*" count_tests "$TEST_LOG" "$(wc -l <"$TEST_LOG")"
  # Without the subshell, Ctrl-C would print the closing lines into the log.
  (run_tier "$@") >>"$TEST_LOG" 2>&1 </dev/null || failed=1
  stop_clock
  tail -n 1 "$TEST_LOG"
  return $failed
}
run_tier() {
  local began=$SECONDS failed=0 mark=✔
  # A tier can run twice, and each run has its own counts.
  local -x TEST_TIER="$* $began"
  printf '\n── %s\n' "$*"
  "tier_${1//-/_}" "${@:2}" || failed=1 mark=✖
  printf '\n%s %s: %s (%s)\n' $mark "$*" "$(node test/reporter.ts "$TEST_TIER")" "$(passed $((SECONDS - began)))"
  return $failed
}
# count_tests LOG LINES: the tests that have passed, after the first LINES of the log.
count_tests() { awk -v from="$2" 'NR > from && $1 == "✔" { n++ } END { print "(" n + 0 " passed so far)" }' "$1"; }

# skip_tier NAME REASON: lists a tier as left out in the closing lines.
skip_tier() { printf '{"kind":"skip","title":"%s","reason":"%s"}\n' "$1" "$2" >>"$TEST_RESULTS"; }

# start_tier NAME [TESTS...]: the same as `tier`, but in the background and with its own log. `finish_tier NAME` waits for it.
start_tier() { start_job "$1" run_tier "$@"; }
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

# begin_coverage: from now on the tier `node` records which code it runs. Other tiers never do, because some measure memory.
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

# one_by_one FILE...: each file gets its own run, so the limit for a hang applies to each file, and a hang does not end the others.
one_by_one() {
  local file failed=0
  # Without this, Ctrl-C would only skip to the next file.
  trap 'exit 130' INT TERM HUP
  for file; do node_test "$file" || failed=1; done
  return $failed
}

# side_by_side COUNT ARG... FILE...: one run, with COUNT files at once. The limit for a hang grows with the number of files.
side_by_side() { HANG_MINUTES=$((HANG_MINUTES + 5 * $# / $1)) node_test --test-concurrency="$1" "${@:2}"; }

# run_stories TESTS...: each of TESTS is a folder in test/on-cluster, or a file there, such as disruptive/killed.
# GLOBAL_SETUP is a file that Node runs before and after all of them.
run_stories() {
  local tests file files=() alone=() at_once failed=0
  case ${1%%/*} in
    api | integration | promises) at_once=${FILES_AT_ONCE:-$((JOBS + 1))} ;;
    e2e) at_once=$((2 * JOBS)) ;;
    *) at_once=1 ;;
  esac
  for tests; do
    [[ $tests == */* ]] || tests+='/*'
    for file in test/on-cluster/$tests.test.ts; do
      # `account` installs the chart's admission policies for all namespaces.
      if [[ $at_once = 1 || $file == */integration/account.test.ts ]]; then alone+=("$file"); else files+=("$file"); fi
    done
  done
  [ ${#files[@]} = 0 ] || side_by_side "$at_once" ${GLOBAL_SETUP:+"--test-global-setup=$GLOBAL_SETUP"} "${files[@]}" || failed=1
  one_by_one "${alone[@]}" || failed=1
  return $failed
}

PROGRAMS_WITH_TESTS='crds,lib,operator,sidecar,external,cli,hack'

# node: needs only Node.js. Most of these tests take less time than a process needs to start, so many files share a process.
# Many tests wait, so each core gets two processes.
tier_node() {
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

# own-process simulation|fuzz|slow: needs a process for each file. These tests keep a core busy, measure memory, or take 10 s and more.
tier_own_process() {
  case $1 in
    # All files start at once, so that no long one is left alone at the end.
    simulation) node_test "${SIMULATION_HEAP[@]}" --test-concurrency=8 'test/node-only/simulation/*.test.ts' ;;
    fuzz) select_files 'test/node-only/fuzz/*.test.ts' && node_test --test-concurrency="$JOBS" "${FILES[@]}" ;;
    slow) node_test --test-concurrency="$JOBS" "{$PROGRAMS_WITH_TESTS,test}/**/*.{slow,memory}.test.ts" ;;
    *) return 2 ;;
  esac
}

# api-server api|local: needs Linux, and no root: see hack/local. It starts and ends its own control plane, so it can run beside any tier.
tier_api_server() (
  # The story in local/ starts its control plane itself.
  [ "$1" = local ] || GLOBAL_SETUP=./test/on-cluster/local/global-setup.ts
  local_env && run_stories "$@"
)

# shared-operator TESTS...: needs a cluster with the operator, which the stories share. Each attempt to change or kill it is an error.
tier_shared_operator() { OPERATOR=shared run_stories "$@"; }

# own-cluster TESTS...: needs a cluster on which nothing else runs meanwhile. These tests may install, change or kill the operator.
tier_own_cluster() { run_stories "$@"; }
