#!/bin/bash
# simulate.sh: the simulations of test/simulation, with new seeds each time.
#   ONLY=reloads, restarts or releases   picks one simulation
#   STORIES=200                          how many seeds each simulation plays
#   FROM=…                               the first seed, to repeat a run
#   SEED=…                               replays one seed
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh

files=(test/simulation/"${ONLY:-}"*.test.ts)
if [ ! -f "${files[0]}" ]; then
  echo "There is no simulation $ONLY. ONLY takes reloads, restarts or releases." >&2
  exit 2
fi
if [ -z "${SEED:-}" ]; then
  export FROM=${FROM:-$((RANDOM * 32768 + RANDOM))} STORIES=${STORIES:-200}
  echo "Each simulation plays the seeds $FROM to $((FROM + STORIES - 1))."
  echo "To repeat this run: ${ONLY:+ONLY=$ONLY }FROM=$FROM STORIES=$STORIES make simulate"
fi
node --test --test-concurrency="$JOBS" "${files[@]}"
