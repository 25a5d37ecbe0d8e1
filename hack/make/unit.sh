#!/bin/bash
# unit.sh: the tests that need no cluster. A few of them need root.
# unit.sh --instead-of-all: also reports the other tiers of `make test` as left out.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers unit
if [ "${1:-}" = --instead-of-all ]; then
  for name in api promises new_operator readme; do
    skip_tier $name 'these tiers need the embedded cluster, and `make cluster` says why it cannot run here'
  done
fi
failed=0
for name in units fuzz simulations; do tier $name || failed=1; done
exit $failed
