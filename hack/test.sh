#!/usr/bin/env bash
# Runs all Go tests and then the bats tests, also after a failure. The last line is the total. With
# CI set, a skipped test is a failure, because a prerequisite may be missing.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
PATH=$PATH:$(hack/prometheus.sh) || exit

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
status=0

# The upgrade and compatibility tests build released commits.
[ "$(git rev-parse --is-shallow-repository)" != true ] || git fetch --quiet --unshallow

export GOGC=400 # compiler, linker and API servers need less time
mapfile -t packages < <(go list ./...)
run() {
  go tool -modfile=tools/dev/go.mod gotestsum --format=pkgname --format-hide-empty-pkg --jsonfile="$work/run" \
    -- -count=1 -vet=off -timeout=60m "$@" || status=1
  cat "$work/run" >>"$work/events"
}
# The emulated workstation runs alone: beside the other tests it gets so little processor time that
# its systemd gives up on services.
run -run=^TestWorkstation_ ./test/e2e
# The slowest packages come first. Most tests wait, so more run than there are processors.
run -skip=^TestWorkstation_ -p="$(($(nproc) + 2))" -parallel="$((3 * $(nproc)))" ./test/e2e ./test/integration "${packages[@]}"

count() { grep -cE "^\{[^{]*\"Action\":\"$1\",\"Package\":\"[^\"]*\",\"Test\":" "$work/events"; }
passed=$(count pass) failed=$(count fail) skipped=$(count skip)
[ "$status" -eq 0 ] || [ "$failed" -gt 0 ] || failed=1 # a package can fail before any of its tests

# If the last line is not a total, the run itself has failed.
bats/run.sh | tee "$work/bats" || status=1
[[ $(tail -n 1 "$work/bats") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed,\ ([0-9]+)\ skipped$ ]] || status=1
passed=$((passed + ${BASH_REMATCH[1]:-0}))
failed=$((failed + ${BASH_REMATCH[2]:-1}))
skipped=$((skipped + ${BASH_REMATCH[3]:-0}))

[ -z "${CI:-}" ] || [ "$skipped" -eq 0 ] || status=1
[ "$failed" -eq 0 ] || status=1
echo "$passed passed, $failed failed, $skipped skipped"
exit "$status"
