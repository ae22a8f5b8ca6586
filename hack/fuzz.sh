#!/usr/bin/env bash
# Runs every fuzz target of the module for FUZZTIME (default: one minute).
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

fuzz() {
  go test -vet=off -run=NONE -fuzz="^$1\$" -fuzztime="${FUZZTIME:-60s}" "$2"
}

mapfile -t targets < <(grep -ro --include='*_test.go' '^func Fuzz[A-Za-z]*' -- * | sed 's/func //')
[ "${#targets[@]}" -gt 0 ]
for target in "${targets[@]}"; do
  fuzz "${target#*:}" "./$(dirname "${target%%:*}")"
done
echo "${#targets[@]} targets fuzzed"
