#!/bin/bash
## Run many apps and many edits (ONLY=ten-minutes, SEED=…)
# soak.sh: what takes too long for CI, on a cluster of its own (KEEP=1 keeps it). ONLY="fifty-apps" picks by the file's name. MINUTES=… and SEED=… are for ten-minutes.
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone soak
packages
cd "$ROOT"
files=(test/on-cluster/soak/*.test.ts)
[ -z "${ONLY:-}" ] || {
  read -ra files <<<"$ONLY"
  files=("${files[@]/#/test/on-cluster/soak/}")
  files=("${files[@]/%/.test.ts}")
}
for file in "${files[@]}"; do [ -f "$file" ] || {
  echo "There is no $file: ONLY names files of test/on-cluster/soak, such as fifty-apps." >&2
  exit 2
}; done
cluster_fresh soak
node --test --test-concurrency=1 "${files[@]}"
