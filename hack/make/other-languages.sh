#!/bin/bash
# other-languages.sh: lints the workflows, the Lua for Argo CD, and the Python, Go, Java and C of tests and examples. It installs the linters.
. "$(dirname "$0")/../../test/cluster/lib.sh"
cd "$HERE/../.."
need luacheck=lua-check pyflakes3=pyflakes3 gofmt=golang-go checkstyle=checkstyle gcc=gcc shellcheck=shellcheck

# Debian has no actionlint. It comes from conda-forge, or else Go builds it.
ACTIONLINT_VERSION=1.7.12
actionlint=$CACHE/actionlint-$ACTIONLINT_VERSION
if [ ! -x "$actionlint/bin/actionlint" ]; then
  test/third-party/conda-create.sh "$actionlint" actionlint=$ACTIONLINT_VERSION ||
    GOBIN=$actionlint/bin go install github.com/rhysd/actionlint/cmd/actionlint@v$ACTIONLINT_VERSION
fi
"$actionlint/bin/actionlint" -pyflakes pyflakes3

# each ENDING COMMAND...: runs the command with all our files that have this ending.
each() { git ls-files -z "*.$1" | xargs -0 "${@:2}"; }

# Argo CD sets the first two names. Each action begins with prelude.lua, which defines the others.
each lua luacheck --quiet --std lua51 --no-max-line-length --globals obj actionParams --read-globals param request --ignore 211/request --
each py pyflakes3
unformatted=$(each go gofmt -e -l)
[ -z "$unformatted" ] || stop "run gofmt -w on: $unformatted"
each java checkstyle -c hack/make/checkstyle.xml
each c gcc -fsyntax-only -Wall -Werror
