#!/bin/bash
## Attack the operator as a tenant, an app and a stranger (ONLY=windows)
# attack.sh: tries every attack of test/on-cluster/attack against the operator, on a cluster of its own (KEEP=1 keeps it). ONLY="windows" picks by the file's name.
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone attack
packages
cd "$ROOT"
files=(test/on-cluster/attack/*.test.ts)
[ -z "${ONLY:-}" ] || {
  read -ra files <<<"$ONLY"
  files=("${files[@]/#/test/on-cluster/attack/}")
  files=("${files[@]/%/.test.ts}")
}
for file in "${files[@]}"; do [ -f "$file" ] || {
  echo "There is no $file: ONLY names files of test/on-cluster/attack, such as windows." >&2
  exit 2
}; done
# Nobody attacks the second cluster: it shows how long an edit takes under the same load of the machine.
cluster_fresh control attack
for name in control attack; do
  cluster_env "$name"
  progress "the operator and a neighbour ($name)" node test/on-cluster/attack/neighbour.ts
done
export CONTROL_KUBECONFIG
CONTROL_KUBECONFIG=$(kubeconfig control)
# One after another: each looks whether the operator is unharmed.
node --test --test-concurrency=1 --test-timeout=1800000 "${files[@]}"
