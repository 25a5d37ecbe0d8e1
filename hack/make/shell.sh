#!/bin/bash
# shell.sh: checks all shell scripts with Debian's shellcheck and shfmt, which it installs.
# shell.sh --write: formats the scripts.
. "$(dirname "$0")/../../test/cluster/lib.sh"
cd "$HERE/../.."
STYLE=(--indent 2 --case-indent)

need shfmt=shfmt
mapfile -t scripts < <(shfmt --find .ci .github examples hack test)
if [ "${1:-}" = --write ]; then exec shfmt "${STYLE[@]}" --write "${scripts[@]}"; fi

need shellcheck=shellcheck
printf '%s\0' "${scripts[@]}" | xargs -0 -n 8 -P "$(nproc)" shellcheck
shfmt "${STYLE[@]}" --diff "${scripts[@]}" || stop 'run `make fmt-shell`'
