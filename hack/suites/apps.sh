#!/bin/bash
## Compare real programs with and without the label (ONLY=vault, needs Go)
# apps.sh: real programs with and without the label, on a cluster of its own (KEEP=1 keeps it). ONLY="vault nginx-3" picks rows. STEPS=good plays only the good change. PROFILES=none leaves each program to its shape.
. "$(dirname "$0")/../make/lib.sh"
needs go
alone apps
packages
cd "$ROOT"
cluster_fresh apps
progress 'installing the operator' node test/support/install-shared.ts
if [ "${PROFILES:-}" = none ]; then
  # An empty profile of a class replaces the built-in one of its name.
  empty=$(basename -s .yaml profiles/*.yaml | sed 's/.*/{name: &}/' | paste -sd, -)
  "$KUBECTL" patch reloadclass default --type=merge -p "spec: {profiles: [$empty]}"
fi
failed=0
node test/third-party/apps/main.ts || failed=1
[ -n "${ONLY:-}${STEPS:-}${PROFILES:-}" ] || node test/third-party/apps/on-call.ts || failed=1
exit $failed
