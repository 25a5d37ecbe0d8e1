#!/bin/bash
# locked-tool.sh FOLDER COMMAND [ARG...]: runs a tool at the versions in FOLDER/package-lock.json. Run it in the project's root.
# Tools that only one target needs have their own lockfile. They are installed in dist/, where no search for sources or tests finds them.
set -euo pipefail
folder=$1 command=$2
shift 2
installed=dist/tools/$command
if ! cmp -s "$folder/package-lock.json" "$installed/installed.json"; then
  rm -rf "$installed"
  mkdir -p "$installed"
  cp "$folder"/{package.json,package-lock.json,.npmrc} "$installed"
  npm ci --prefix "$installed" --ignore-scripts --loglevel=error
  cp "$folder/package-lock.json" "$installed/installed.json"
fi
exec "$installed/node_modules/.bin/$command" "$@"
