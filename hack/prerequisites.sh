#!/usr/bin/env bash
# prerequisites.sh [PROGRAM:PACKAGE...] fails if Go is missing or older than go.mod requires, or if one
# of the programs is missing. The make targets call it before they build anything.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

wanted=$(sed -n 's/^go //p' go.mod)
lacks_go() {
  echo "missing: Go ${wanted%.0} or later ($1); install it from https://go.dev/dl/ and add it to PATH" >&2
  exit 1
}

command -v go >/dev/null || lacks_go 'go is not on PATH'
# From 1.21, Go downloads the toolchain that go.mod requires, and reports the version of that one.
found=$(go version) || lacks_go "'go version' has failed"
if [[ $found =~ go1\.([0-9]+) ]] && ((BASH_REMATCH[1] < $(cut -d . -f 2 <<<"$wanted"))); then
  lacks_go "$(command -v go) is ${BASH_REMATCH[0]}"
fi
hack/need.sh "$@"
