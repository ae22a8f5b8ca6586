#!/usr/bin/env bash
# run.sh [FILE.bats…] runs the given tests of the shell tool, or all of them. It prints the total, and
# on stderr a line for each file and the tests that have not passed. With CI set, a skipped test is a
# failure, because a prerequisite may be missing. A FILE is relative to the current directory or to bats/.
set -uo pipefail
unset CDPATH
here=$(dirname "${BASH_SOURCE[0]}")
(($#)) || set -- "$here"/*.bats
files=()
for file; do
  [[ -e $file || ! -e $here/$file ]] || file=$here/$file
  files+=("$(realpath -e -- "$file")") || exit
done
cd "$here" || exit

../hack/prerequisites.sh flock:util-linux pgrep:procps >&2 || exit
PATH=$PATH:$(../hack/unpack.sh bats) || exit

work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
export IDLER=$work/idler
CGO_ENABLED=0 go build -ldflags '-s -w' -o "$IDLER" ./idler || exit

# With root, each file has its own PID namespace. The tool then does not read the processes of other
# tests, and no process outlives its file.
isolated=(unshare --pid --kill-child --mount-proc)
"${isolated[@]}" true 2>/dev/null || isolated=()

# run_file FILE prints the total of a file. If bats fails without a failed test, that counts as one.
run_file() {
  local tap status=0 passed failed skipped total
  tap=$("${isolated[@]}" bats --formatter tap "$1") || status=1
  passed=$(grep -c '^ok ' <<<"$tap")
  failed=$(grep -c '^not ok ' <<<"$tap")
  skipped=$(grep -c '^ok .* # skip' <<<"$tap")
  total="$((passed - skipped)) passed, $((failed > 0 ? failed : status)) failed, $skipped skipped"
  flock . awk -v head="bats/${1##*/}: $total" 'NR == 1 { print head } !/^(1\.\.|ok )/ || / # skip/' <<<"$tap" >&2
  echo "$total"
}

# The files run at the same time, because many tests wait.
for file in "${files[@]}"; do run_file "$file" & done | ../hack/total.sh
