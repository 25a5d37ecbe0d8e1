#!/bin/bash
# unit.sh: the tests that need no cluster. A few of them need root.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers unit
failed=0
tiers units fuzz simulations
exit $failed
