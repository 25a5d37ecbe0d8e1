#!/bin/bash
# plugin.sh SOURCE FOLDER: the kubectl plugin as one program that needs no Node, for each platform: FOLDER/linux-amd64 and so on.
# FOLDER/packages.tsv gets the name, version and sha256 of what each has inside.
set -euo pipefail
locked=$(realpath "$(dirname "$0")/bun")
source=$(realpath "$1") out=$2
rm -rf "$out"
mkdir -p "$out"
cd "$out"
cp "$source" kubectl-reload.mjs
BUN=$(node -p "require(process.argv[1]).packages['node_modules/@oven/bun-linux-x64'].version" "$locked/package-lock.json")
fetch() { # fetch NAME: Bun for one platform
  [ -d "$1" ] || {
    mkdir "$1"
    "$locked/../fetch-locked.sh" "$locked/package-lock.json" "@oven/$1"
    tar xzf "oven-$1-$BUN.tgz" -C "$1" --strip-components=2 package/bin/bun
    chmod +x "$1/bun"
  }
}
case $(uname -m) in x86_64) here='bun-linux-x64' ;; *) here='bun-linux-aarch64' ;; esac
fetch $here
while read -r platform bun target; do
  echo "the plugin for $platform"
  fetch "$bun"
  # bun would write the name of this folder into the program, and no two would be alike.
  # By default the program would run what a bunfig.toml in the user's current folder names, and read a .env there.
  "./$here/bun" build --compile --no-compile-autoload-bunfig --no-compile-autoload-dotenv --define __dirname='"/"' --define __filename='"/"' --target="$target" --compile-executable-path="$bun/bun" --outfile="$platform" kubectl-reload.mjs >/dev/null
  printf '%s\t@oven/%s\t%s\t%s\n' "$platform" "$bun" "$BUN" "$(sha256sum "oven-$bun-$BUN.tgz" | cut -d' ' -f1)" >>packages.tsv
done <<'P'
linux-amd64 bun-linux-x64 bun-linux-x64
linux-arm64 bun-linux-aarch64 bun-linux-arm64
darwin-amd64 bun-darwin-x64 bun-darwin-x64
darwin-arm64 bun-darwin-aarch64 bun-darwin-arm64
P

echo 'the plugin runs nothing of the current folder'
mkdir stranger
echo 'preload = ["./ran.js"]' >stranger/bunfig.toml
echo 'process.exit(9)' >stranger/ran.js
(cd stranger && "../linux-$(dpkg --print-architecture)" --help >/dev/null)
rm -rf bun-* oven-* stranger
