#!/bin/bash
# check.sh: all that CI runs: the static checks, and `make test`. No keyboard, a fresh clone, root.
. "$(dirname "$0")/lib.sh"
needs cluster
packages
cd "$ROOT"
step() {
  echo "── $*"
  "$@"
}
generated() { find crds docs charts -type f -exec cksum {} + | sort; }
before=$(generated)
step node hack/generate/crds.ts
step node hack/generate/charts.ts
step node hack/generate/reference-pages.ts
diff <(echo "$before") <(generated) || {
  echo 'The generated files are not those of the sources: commit what `make generate` wrote.' >&2
  exit 1
}
step tsc --noEmit
step oxlint --type-aware
step biome format
echo '── hack/make/shell.sh'
progress 'shellcheck and shfmt' hack/make/shell.sh
step node hack/release/audit.ts
echo "── static: $(passed $SECONDS)"
exec hack/make/test.sh
