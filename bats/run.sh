#!/usr/bin/env bash
# run.sh [FILE.bats…] runs the given tests of the shell tool, or all of them. The last line is the
# total. With CI set, a skipped test is a failure, because a prerequisite may be missing.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")" || exit
../hack/need.sh bats >&2 || exit

work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
export IDLER=$work/idler
CGO_ENABLED=0 go build -ldflags '-s -w' -o "$IDLER" ./idler || exit

# With root, each file has its own PID namespace. The tool then does not read the processes of other
# tests, and no process outlives its file.
isolated=(unshare --pid --kill-child --mount-proc)
"${isolated[@]}" true 2>/dev/null || isolated=()

# The files run at the same time, because many tests wait. Each prints its results when it ends.
(($#)) || set -- ./*.bats
printf '%s\0' "$@" | xargs -0 -n 1 -P 0 "${isolated[@]}" bash -c '
  tap=$(echo "# $0" && bats --formatter tap "$0")
  status=$?
  flock . cat <<<"$tap"
  exit "$status"' | tee "$work/tap" >&2
status=$(($? != 0))
passed=$(grep -c '^ok ' "$work/tap")
failed=$(grep -c '^not ok ' "$work/tap")
skipped=$(grep -c '^ok .* # skip' "$work/tap")
[[ -z ${CI-} || $skipped -eq 0 ]] || status=1
echo "$((passed - skipped)) passed, $failed failed, $skipped skipped"
exit "$status"
