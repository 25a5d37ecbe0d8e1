#!/bin/bash
# suite.sh: runs hack/suites/$NAME.sh. Without NAME it lists the suites, each with its line that begins with ##.
set -euo pipefail
suites=$(dirname "$0")/../suites
suite=${NAME:-}
# The scripts of the cluster have a NAME of their own.
unset NAME MAKEFLAGS
[ ! -f "$suites/$suite.sh" ] || exec "$suites/$suite.sh"

echo 'Run one with `make suite NAME=…`. CONTRIBUTING.md says what each one needs, and how long it takes.'
for file in "$suites"/*.sh; do printf '  %-12s %s\n' "$(basename "$file" .sh)" "$(sed -n 's/^## //p' "$file")"; done
[ -n "$suite" ] || exit 0
echo "There is no suite $suite." >&2
exit 2
