#!/usr/bin/env bash
# test.sh MODE [PACKAGE...] runs the tests of the given Go packages, or of all. It continues after a
# failure, and its last line is the total.
#
#   quick            the Go tests that are not marked as slow; without packages, the bats tests too
#   slow             the Go tests that call slow.Test (test/framework/slow)
#   race             the quick Go tests under the race detector; by default those of the next two modes
#   race-packages    the tests of the agent and the controller under the race detector
#   race-scenarios   the scenarios under the race detector, except those in test/scenarios/heavy.txt
set -uo pipefail
unset CDPATH
cd "$(dirname "$0")/.." || exit

work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
touch "$work/skipped" "$work/totals"

export SLOW_TESTS=0
slow_mark='slow test (set SLOW_TESTS=1): '

# skipped reads the events of `go test -json`. For each skipped test, it prints the package, the name
# and the reason, separated by tabs.
skipped() {
  awk -F '"' -v OFS='\t' '
    $14 != "Test" { next }
    $8 == "output" && match($0, /"Output":" +[^ ]+\.go:[0-9]+: /) {
      reason[$12, $16] = substr($0, RSTART + RLENGTH)
      sub(/\\n".*/, "", reason[$12, $16])
    }
    $8 == "skip" { print $12, $16, reason[$12, $16] }'
}

# run FORMAT ARGUMENT... runs go test, and records its total. Slow tests that were left out do not
# count as skipped.
run() {
  local events skips status=0
  events=$(mktemp -p "$work")
  go tool -modfile=tools/dev/go.mod gotestsum --format="$1" --format-hide-empty-pkg --hide-summary=skipped \
    --jsonfile="$events" -- -count=1 -vet=off -timeout=60m -parallel="$((3 * $(nproc)))" "${@:2}" || status=1
  count() { grep -cE "^\{[^{]*\"Action\":\"$1\",\"Package\":\"[^\"]*\",\"Test\":" "$events"; }
  skips=$(($(count skip) - $(skipped <"$events" | tee -a "$work/skipped" | grep -cF "$slow_mark")))
  record "$status" "$(count pass) passed, $(count fail) failed, $skips skipped"
}

# record STATUS TOTAL counts a run that has failed without a failed test as one, such as a build.
record() {
  echo "$2" >>"$work/totals"
  [[ $1 -eq 0 || $2 == *' '[1-9]*' failed, '* ]] || echo '0 passed, 1 failed, 0 skipped' >>"$work/totals"
}

# await PID counts a run in the background as failed if it was killed.
await() { wait "$1" || record 1 '0 passed, 0 failed, 0 skipped'; }

run_bats() {
  local total
  if ! hack/unpack.sh bats >/dev/null; then
    total=$(awk '/^@test / { print "bats\t-\tneeds bats: install the package of that name" }' bats/*.bats | tee -a "$work/skipped" | wc -l)
    record 0 "0 passed, 0 failed, $total skipped"
    return
  fi
  total=$(bats/run.sh)
  record $? "$total"
}

# Most tests wait, so more packages run at once than there are CPUs.
quick() {
  echo "Compiling and running the tests. Each package prints a line when it ends."
  run pkgname -p="$(($(nproc) + 2))" "$@"
}

# The first package ends within seconds, and then come the slowest.
quick_with_bats() {
  run_bats &
  quick ./internal/version ./test/integration ./test/scenarios ./controller/hostscripts ./...
  await $!
}

race() {
  echo "Compiling and running the tests with the race detector. Each package prints a line when it ends."
  CGO_ENABLED=1 run pkgname -race "$@"
}

# Two packages are left out, because their tests take minutes and their code has no goroutines.
race_packages() {
  local packages
  mapfile -t packages < <(go list ./agent/... ./controller/... | grep -vE '/(hostscripts|schedule)$')
  race "${packages[@]}"
}

race_scenarios() {
  local heavy
  heavy=$(grep '^Test' test/scenarios/heavy.txt | paste -sd '|')
  race -skip="^($heavy)\$" ./test/scenarios
}

race_all() {
  race_scenarios &
  local scenarios=$!
  race_packages
  await "$scenarios"
}

# require_listed fails each test that was left out as slow, but that the mode slow would not find.
require_listed() {
  local test
  hack/list-slow.sh ./... | cut -f 1,2 >"$work/listed"
  grep -F "$slow_mark" "$work/skipped" | cut -f 1,2 | grep -vxFf "$work/listed" | while read -r test; do
    echo "$test would never run: call slow.Test in the test function itself, with the reason as a literal" >&2
    record 1 '0 passed, 1 failed, 0 skipped'
  done
}

# run_slow runs the tests that it reads in the format of list-slow.sh.
run_slow() {
  local tests packages
  tests=$(cat)
  [[ -n $tests ]] || return 0
  mapfile -t packages < <(cut -f 1 <<<"$tests" | sort -u)
  SLOW_TESTS=1 run testname -p=2 -run="^($(cut -f 2 <<<"$tests" | paste -sd '|'))\$" "${packages[@]}"
}

# The reason of a slow test decides when it runs. Tests with systemd follow those in QEMU, because
# beside them an emulated host gets too little CPU time to join. The rest mostly wait, and run beside both.
slow() {
  echo "Compiling and running the slow tests. Each prints a line when it ends."
  hack/list-slow.sh "${@:-./...}" >"$work/slow" || record 1 '0 passed, 0 failed, 0 skipped'
  awk -F '\t' '$3 !~ /QEMU|systemd/' "$work/slow" | run_slow &
  awk -F '\t' '$3 ~ /QEMU/' "$work/slow" | run_slow
  awk -F '\t' '$3 !~ /QEMU/ && $3 ~ /systemd/' "$work/slow" | run_slow
  await $!
}

# summarize HEADING counts the tests that it reads by their reason.
summarize() {
  cut -f 3 | sed "s/^$slow_mark//" | sort | uniq -c | awk -v heading="$1" 'NR == 1 { print "\n" heading } 1'
}

PATH=$PATH:$(hack/unpack.sh prometheus || echo /usr/bin) # without it, a test is skipped
case ${1-} in
  quick) if (($# > 1)); then quick "${@:2}"; else quick_with_bats; fi ;;
  slow) slow "${@:2}" ;;
  race) if (($# > 1)); then race "${@:2}"; else race_all; fi ;;
  race-packages) race_packages ;;
  race-scenarios) race_scenarios ;;
  *) echo 'usage: test.sh quick|slow|race [PACKAGE...], or test.sh race-packages|race-scenarios' >&2 && exit 2 ;;
esac
require_listed
grep -F "$slow_mark" "$work/skipped" | summarize "Left out; \`make test-slow\` runs these, as root:"
grep -vF "$slow_mark" "$work/skipped" | summarize "Skipped:"
hack/total.sh <"$work/totals"
