#!/usr/bin/env bash
# test.sh slow runs the Go tests that slow-tests.tsv selects. test.sh quick runs all others, and the
# bats tests. Both go on after a failure, and their last line is the total.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT

rows() { tail -n +2 hack/slow-tests.tsv; }

# slow_names prints the names of the slow tests. It fails if a row selects none.
slow_names() {
  local files names
  while IFS=$'\t' read -r files names _; do
    git grep --untracked -hoP "^func \K($names)(?=\(\w+ \*testing\.T\))" -- "$files" || {
      echo "hack/slow-tests.tsv: $files has no test $names; correct or delete the row" >&2
      return 1
    }
  done < <(rows)
}

# packages_with PATTERN prints the directories that have a test with such a name.
packages_with() {
  git grep --untracked -lE "^func ($1)\(" -- '*_test.go' | sed 's|^|./|; s|/[^/]*$||' | sort -u
}

# run FORMAT ARGUMENT… runs go test, and records its total.
run() {
  local events status=0
  events=$(mktemp -p "$work")
  go tool -modfile=tools/dev/go.mod gotestsum --format="$1" --format-hide-empty-pkg --jsonfile="$events" \
    -- -count=1 -vet=off -timeout=60m -parallel="$((3 * $(nproc)))" "${@:2}" || status=1
  count() { grep -cE "^\{[^{]*\"Action\":\"$1\",\"Package\":\"[^\"]*\",\"Test\":" "$events"; }
  record "$status" "$(count pass) passed, $(count fail) failed, $(count skip) skipped"
}

# record STATUS TOTAL counts a run that has failed without a failed test as one, such as a build.
record() {
  echo "$2" >>"$work/totals"
  [[ $1 -eq 0 || $2 == *' '[1-9]*' failed, '* ]] || echo '0 passed, 1 failed, 0 skipped' >>"$work/totals"
}

# await counts a run in the background as failed if it was killed.
await() { wait $! || record 1 '0 passed, 0 failed, 0 skipped'; }

run_bats() {
  local total
  total=$(bats/run.sh)
  record $? "$total"
}

# The first package ends within seconds, and then come the slowest. Most tests wait, so more run than
# there are processors.
quick() {
  echo "Compiling and running the tests. Each package prints a line when it ends."
  run_bats &
  run pkgname -skip="^($slow)\$" -p="$(($(nproc) + 2))" ./internal/version ./test/integration ./test/scenarios ./controller/hostscripts ./...
  await
  echo
  echo "Left out; \`make test-slow\` runs these, as root:"
  rows | cut -f 3 | sed 's/^/  - /'
}

# The emulated workstation runs alone: beside other tests it gets too little processor time to join.
slow() {
  local with_hosts='/(e2e|agent|systemd|systemdnode)$' hosts others
  mapfile -t hosts < <(packages_with "$slow" | grep -E "$with_hosts")
  mapfile -t others < <(packages_with "$slow" | grep -vE "$with_hosts")
  echo "Compiling and running the slow tests. Each prints a line when it ends."
  run testname -run=^TestWorkstation_ ./test/e2e
  run testname -run="^($slow)\$" -p=2 "${others[@]}" &
  run testname -run="^($slow)\$" -skip=^TestWorkstation_ "${hosts[@]}"
  await
}

slow=$(slow_names | sort -u | paste -sd '|') || exit
PATH=$PATH:$(hack/unpack.sh prometheus promtool || echo /usr/bin) # without it, a test is skipped
# Some tests build released commits.
[ "$(git rev-parse --is-shallow-repository)" != true ] || git fetch --quiet --unshallow
case ${1-} in
  quick) quick ;;
  slow) slow ;;
  *) echo 'usage: test.sh quick|slow' >&2 && exit 2 ;;
esac
hack/total.sh <"$work/totals"
