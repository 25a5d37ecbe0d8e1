# lib.sh: what the scripts behind the Makefile share. Sourced; each of them does one target.
set -euo pipefail
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$ROOT/hack/make/cache.sh"
# The processes of the tests share compiled code, which halves their CPU time.
export NODE_COMPILE_CACHE=$CACHE/compiled
. "$ROOT/hack/make/progress.sh"
. "$ROOT/hack/make/setup.sh"
. "$ROOT/hack/make/cluster.sh"

# What is missing is said before anything is downloaded or locked.
needs() { "$ROOT/hack/make/needs.sh" "$1"; }

# on_exit CMD: runs CMD when the script ends, however it ends. The command that was added last runs first.
AT_EXIT=''
# shellcheck disable=SC2064 # the trap is set again after each change of the list
on_exit() {
  AT_EXIT="$1; $AT_EXIT"
  trap "$AT_EXIT" EXIT
  trap 'exit 130' INT TERM HUP
}

# alone NAME: one of a kind at a time on this machine; the other waits, and says for what. The kernel lets go of it when we end, however we end.
alone() {
  command -v flock >/dev/null || return 0 # macOS
  mkdir -p "$CACHE"
  exec 8>>"$CACHE/$1.lock" # append: the holder's pid stays readable
  if ! flock -n 8; then
    echo "Another run of \`$1\` is under way on this machine (pid $(cat "$CACHE/$1.lock")): waiting for it to end."
    flock 8
  fi
  echo $$ >"$CACHE/$1.lock"
}
