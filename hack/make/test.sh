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
  for name in api-server shared-operator; do skip_tier $name 'these tiers need Linux'; done
  tier node || failed=1
  tier own-process fuzz || failed=1
  exit $failed
fi

# The set-up and the rollouts mostly wait, so the tiers that compute run beside them.
start_tier node
trade_memory_for_cpu
if ! binaries; then
  for name in api-server shared-operator; do skip_tier $name 'Kubernetes could not be fetched, which fails this run'; done
  finish_tier node || true
  tier own-process fuzz || true
  exit 1
fi
if needs cluster 2>/dev/null; then
  cluster_fresh test
  progress 'installing the operator' node test/support/install-shared.ts --patient
  # A good edit, a rollback and a pause, with and without a sidecar.
  stories=(shared-operator promises/{default-probes,outcomes,restart-smallest})
else
  skip_tier shared-operator 'real pods need the embedded cluster, and `make cluster` says why it cannot run here'
  stories=(api-server local)
fi
start_tier "${stories[@]}"
finish_tier node || failed=1
# The tests of the API leave a core free.
start_tier own-process fuzz
tier api-server api || failed=1
finish_tier own-process || failed=1
finish_tier "${stories[0]}" || failed=1
exit $failed
