#!/usr/bin/env bash
# list-slow.sh PACKAGE... prints the package, the name and the reason of each slow test, separated by
# tabs. It reads the sources, and finds only calls of slow.Test in the test function itself. test.sh
# fails a test that is marked in another way.
set -euo pipefail

# The template prints two lines for each test file: its package and its path. Its second half does the
# same for the files of external test packages.
template='{{range .TestGoFiles}}{{println $.ImportPath}}{{$.Dir}}/{{println .}}{{end}}'
template+=${template/TestGoFiles/XTestGoFiles}

go list -f "$template" "$@" | while read -r package && read -r file; do
  awk -F '"' -v OFS='\t' -v package="$package" '
    /^func / { test = match($0, /^func Test[^(]*/) ? substr($0, 6, RLENGTH - 5) : "" }
    test != "" && /^\tslow\.Test\(t, "/ { print package, test, $2 }' "$file"
done
