#!/bin/bash
# unit.sh: the tests that need no cluster. A few of them need root.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh
begin_tiers unit
failed=0
tier node || failed=1
tier own-process fuzz || failed=1
tier own-process simulation || failed=1
exit $failed
