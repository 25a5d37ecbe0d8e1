#!/bin/bash
# install.sh: `kubectl reload install` from this checkout, with the variables of `make` as its flags.
set -euo pipefail
cd "$(dirname "$0")/../.."
flags=(install)
[ -z "${REGISTRY:-}" ] || flags+=("--registry=$REGISTRY")
[ -z "${VALUES:-}" ] || flags+=("--values=$VALUES")
[ -z "${PULL_SECRET:-}" ] || flags+=("--pull-secret=$PULL_SECRET")
[ -z "${ARCH:-}" ] || flags+=("--arch=$ARCH")
[ -z "${BASE_IMAGE:-}" ] || flags+=("--base-image=$BASE_IMAGE")
[ "${INSECURE:-}" != 1 ] || flags+=(--insecure)
[ "${YES:-}" != 1 ] || flags+=(--yes)
hack/make/npm.sh node hack/images/parts.ts
exec hack/make/npm.sh node cli/main.ts "${flags[@]}"
