#!/bin/bash
# release.sh: images, chart, install.yaml and plugin as files that somebody with a registry can push, in dist/release.
# REGISTRY=registry.example.com/team makes the chart and install.yaml name the images there. PUBLISH=1 requires an answer from the audit.
. "$(dirname "$0")/lib.sh"
needs packages
packages
cd "$ROOT"
node hack/release/audit.ts
command -v apt-get >/dev/null || {
  echo 'The images are made of packages of Debian: run this on Debian.' >&2
  exit 2
}
progress 'the release' node hack/release/main.ts
# shellcheck disable=SC2012 # the names are our own
ls -l dist/release | awk 'NR > 1 && !/json$/ {printf "  %7.1f MB  %s\n", $5 / 1e6, $9}'
