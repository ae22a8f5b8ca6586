#!/usr/bin/env bash
# list-slow.sh PACKAGE... prints the package, the name and the reason of each slow test, separated by
# tabs. It reads the sources, and fails at a call of slow.Test that it cannot assign to a test, because
# that test would never run.
set -euo pipefail

# Prints the package and the path of each test file.
template='{{range .TestGoFiles}}{{println $.ImportPath}}{{$.Dir}}/{{println .}}{{end}}'
template+=${template/TestGoFiles/XTestGoFiles}

go list -f "$template" "$@" | while read -r package && read -r file; do
  awk -F '"' -v OFS='\t' -v package="$package" '
    /^func / { test = match($0, /^func Test[^(]*/) ? substr($0, 6, RLENGTH - 5) : "" }
    /^}/ { test = "" }
    !/^[^"\/]*slow\.Test\(/ { next }
    test == "" || !/^\tslow\.Test\(t, "[^"]+"\)/ {
      print FILENAME ":" FNR ": call slow.Test directly in the test function, with the reason as a literal" >"/dev/stderr"
      exit 1
    }
    { print package, test, $2 }' "$file"
done
