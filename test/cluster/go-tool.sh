#!/bin/bash
# go-tool.sh NAME [ARG...]: runs the Go program go/NAME, and builds it first if its source changed. `go-tool.sh --build NAME` only builds.
#   oldest FILE...   what the API server of the oldest supported Kubernetes refuses of the objects in YAML files (- is stdin)
#   gitops           what kstatus and Argo CD's Lua say of objects
#   conformance      Kubernetes' end-to-end tests of sig-apps
# The first build takes some minutes. It needs Go, but no root and no cluster.
set -euo pipefail
run=1
if [ "${1:-}" = --build ]; then
  run=''
  shift
fi
name=${1:?which program: oldest, gitops or conformance}
shift
SOURCE=$(cd "$(dirname "$0")" && pwd)/go/$name
CACHE=${FLEET_CACHE:-${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/fleet-reload}
P=$CACHE/$name-$(cat "$SOURCE"/* | cksum | tr ' ' -)
if [ ! -x "$P" ]; then
  mkdir -p "$CACHE"
  exec 7>>"$CACHE/$name.lock"
  ! command -v flock >/dev/null || flock 7 # two at once would build it twice
fi
if [ ! -x "$P" ]; then
  new=$(mktemp "$CACHE/.$name.XXXXXX")
  trap 'rm -f "$new"' EXIT
  flags=(-ldflags '-s -w')
  # These tests have 1,800 packages, and mostly wait. Without optimisation they build sooner.
  [ "$name" != conformance ] || flags+=(-gcflags 'all=-N -l -dwarf=false')
  (cd "$SOURCE" && CGO_ENABLED=0 GOWORK=off GOFLAGS='-mod=readonly -trimpath -buildvcs=false' go build "${flags[@]}" -o "$new" . 7>&-)
  # Only older builds, whose names end in a checksum: `make suite NAME=gitops` keeps its folder gitops-tools here, too.
  rm -f "$CACHE/$name"-[0-9]*
  mv "$new" "$P"
fi
[ -z "$run" ] || exec "$P" "$@" 7>&-
