#!/bin/bash
# fetch-locked.sh LOCKFILE PACKAGE: downloads the archive of an npm package into the current folder, and checks its hash against the lockfile.
# `npm ci` would skip the packages of other platforms, and keep no archive for the SBOM.
set -euo pipefail
lockfile=$1 package=$2
locked() { node -p "require(process.argv[1]).packages['node_modules/$package'].$1" "$lockfile"; }
version=$(locked version)
archive=$(npm pack --silent --ignore-scripts "$package@$version")
actual=$(node -p "'sha512-' + require('crypto').createHash('sha512').update(fs.readFileSync(0)).digest('base64')" <"$archive")
[ "$actual" = "$(locked integrity)" ] || {
  rm "$archive"
  echo "$package@$version does not match its hash in $lockfile. Check your npm registry." >&2
  exit 1
}
