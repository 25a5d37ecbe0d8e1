#!/bin/bash
# test.sh: the unit tests, the tests of the API, and the main rollouts on the best cluster that this machine can run.
# All tiers run, whichever of them fail. `make check` adds the slow stories. KEEP=1 keeps the embedded cluster, which is named test.
. "$(dirname "$0")/lib.sh"
[ -z "${TIMINGS:-}" ] || exec "$ROOT/hack/make/all-tests.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh
alone test
begin_tiers test
failed=0

if [ "$(uname -s)" != Linux ]; then
  for name in local_api rollouts; do skip_tier $name 'these tiers need Linux'; done
  tiers units fuzz
  exit $failed
fi

# The set-up and the rollouts mostly wait, so the tiers that compute run beside them.
start_tier units
trade_memory_for_cpu
if ! binaries; then
  for name in local_api rollouts; do skip_tier $name 'Kubernetes could not be fetched, which fails this run'; done
  finish_tier units || true
  tiers fuzz
  exit 1
fi
if needs cluster 2>/dev/null; then
  cluster_fresh test
  progress 'installing the operator' node test/support/install-shared.ts --patient
  stories=rollouts
else
  skip_tier rollouts 'real pods need the embedded cluster, and `make cluster` says why it cannot run here'
  stories=local_story
fi
start_tier $stories
finish_tier units || failed=1
# The tests of the API leave a core free.
start_tier fuzz
tiers local_api
finish_tier fuzz || failed=1
finish_tier $stories || failed=1
exit $failed
