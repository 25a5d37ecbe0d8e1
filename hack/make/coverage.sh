#!/bin/bash
# coverage.sh: the tier `node`, and a report of the product's code that it ran.
# ONLY=lib/text measures one folder, with only its own tests.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
. hack/make/tiers.sh

UNIT_FOLDER=${ONLY:+${ONLY%/}}
if [ -n "$UNIT_FOLDER" ] && [ ! -d "$UNIT_FOLDER" ]; then
  echo "There is no folder $UNIT_FOLDER. ONLY takes one folder of the product, such as lib/text." >&2
  exit 2
fi
begin_tiers coverage
begin_coverage
failed=0
tier node || failed=1
report_coverage || failed=1
exit $failed
