#!/bin/bash
# suite.sh: runs the long suite $NAME of the table in suites.sh. Without NAME, it lists the suites.
# The first word of ONLY picks a part, which gets the other words as its ONLY.
# If that word is not a part, the first part gets all words.
# suite.sh --hint NAME: only says how to run that suite or part.
. "$(dirname "$0")/lib.sh"
. "$ROOT/hack/make/suites.sh"

has_word() { [[ " $1 " == *" $2 "* ]]; }

refuse() {
  echo "$1" >&2
  exit 2
}

# read_row PART: sets `suite`, `need` and `description`. Fails if the table has no such part.
read_row() {
  local part
  while read -r suite part need description; do
    if [ -n "$part" ] && [ "$part" = "$1" ]; then return; fi
  done <<<"$SUITES"
  return 1
}

list_suites() {
  echo 'Run a suite with `make suite NAME=apps`. CONTRIBUTING.md says what it needs, and how long it takes.'
  echo 'ONLY=programs picks a part, and ONLY="programs envoy" picks tests of that part.'
  printf '\n  %-10s %s\n' NAME part
  local suite part need description
  while read -r suite part need description; do
    [ "$suite" = "$part" ] || suite=''
    [ "$need" != go ] || description+='. Needs Go'
    [ -z "$part" ] || printf '  %-10s %-12s %s\n' "$suite" "$part" "$description"
  done <<<"$SUITES"
}

# run_part PART FILTER: prepares what the part needs, and runs its function.
run_part() {
  PART=$1
  [ -z "$2" ] || export ONLY=$2
  read_row "$PART"
  needs "$need"
  [ "$need" = packages ] || alone "$PART"
  packages
  cd "$ROOT"
  . hack/make/tiers.sh
  failed=0
  "part_${PART//-/_}"
  exit $failed
}

# run_parts PARTS: runs all parts, even after a failure. Each has its own process, which ends its clusters.
run_parts() {
  local part failed=''
  trap 'exit 130' INT TERM HUP
  for part in $1; do
    read_row "$part"
    echo "Part $part: $description"
    NAME=$suite ONLY=$part "$0" || failed+=" $part"
  done
  for part in $failed; do
    echo "The part $part failed. To repeat it: make suite NAME=$suite ONLY=$part" >&2
  done
  [ -z "$failed" ]
}

hint=${2:-}
name=${hint:-${NAME:-}} only=${ONLY:-}
# The scripts of the cluster have a NAME of their own.
unset NAME ONLY MAKEFLAGS

if ! read_row "$name"; then
  list_suites
  [ -z "$name" ] || refuse "There is no suite $name."
  exit 0
fi
[ "$name" = "$suite" ] || refuse "$name is a part of the suite $suite. Run: make suite NAME=$suite ONLY='$name${only:+ $only}'"
[ -z "$hint" ] || refuse "$suite is a long suite. Run: make suite NAME=$suite"

parts=$(awk -v suite="$suite" '$1 == suite { print $2 }' <<<"$SUITES" | xargs)
read -r first_word filter <<<"$only"
if has_word "$parts" "$first_word"; then
  run_part "$first_word" "$filter"
elif [ -n "$only" ]; then
  [[ $description == *ONLY=* ]] || refuse "The suite $suite has no part $first_word. Its parts are: $parts."
  run_part "$suite" "$only"
elif [ "$parts" = "$suite" ] || [ "$suite" = extended ]; then
  # The part extended includes the other parts of its suite.
  run_part "$suite" ''
else
  run_parts "$parts"
fi
