#!/usr/bin/env bash
# Runs every fuzz target of the module for FUZZTIME (default: one minute).
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

log=$(mktemp)
trap 'rm -f "$log"' EXIT

# Before Go 1.27 the fuzzer may report the end of its own time as a failure of the target
# (go.dev/issue/75804). A real failure has further output: the failing input, a panic, or a worker
# that ended.
ran_out_of_time() {
  grep -qx '    context deadline exceeded' "$log" &&
    ! grep -Evx 'fuzz: elapsed: .*|warning: .*|--- FAIL: Fuzz[A-Za-z]* \([0-9.]+s\)|    context deadline exceeded|FAIL|exit status 1|FAIL\s.*' "$log" >&2
}

fuzz() {
  go test -vet=off -run=NONE -fuzz="^$1\$" -fuzztime="${FUZZTIME:-60s}" "$2" 2>&1 | tee "$log" || ran_out_of_time
}

mapfile -t targets < <(grep -ro --include='*_test.go' '^func Fuzz[A-Za-z]*' -- * | sed 's/func //')
[ "${#targets[@]}" -gt 0 ]
for target in "${targets[@]}"; do
  fuzz "${target#*:}" "./$(dirname "${target%%:*}")"
done
echo "${#targets[@]} targets fuzzed"
