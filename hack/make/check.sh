#!/bin/bash
# check.sh: all that CI runs: the static checks, and all-tests.sh. No keyboard, a fresh clone, root. A skipped test fails it.
. "$(dirname "$0")/lib.sh"
needs cluster
cd "$ROOT"
. hack/make/tiers.sh

# Installing packages and the audit wait for the network, so other checks run meanwhile.
start_job shell hack/make/shell.sh
start_job languages hack/make/other-languages.sh
packages
start_job audit node hack/release/audit.ts
# The product must compile without its tests. This runs beside the generators, which use one core.
start_job source tsc --project tsconfig.source.json
step() {
  echo "── $*"
  "$@"
}
generated() { find Dockerfile crds docs charts lib/delivery -type f -exec cksum {} + | sort; }
before=$(generated)
step node hack/generate/crds.ts
step node hack/generate/profiles.ts
step node hack/generate/charts.ts
step node hack/generate/dockerfile.ts
step node hack/generate/reference-pages.ts
diff <(echo "$before") <(generated) || {
  echo 'The generated files are not those of the sources: commit what `make generate` wrote.' >&2
  exit 1
}
step tsc --noEmit
step tsc --project cli/dashboard/tsconfig.page.json
step oxlint --type-aware
step knip --no-progress
step biome check
echo "── the types of the source without its tests, the other languages, and the audit"
finish_job source
finish_job shell
finish_job languages
finish_job audit
echo "── static: $(passed $SECONDS)"
NO_SKIPS=1 exec hack/make/all-tests.sh
