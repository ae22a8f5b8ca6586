#!/usr/bin/env bash
# Adds up lines of the form "N passed, N failed, N skipped". Any other line counts as a failure,
# because its run has broken off. It fails if a test has failed or none has passed. With CI set, it also
# fails if one was skipped, because a prerequisite may be missing.
exec awk -v ci="${CI-}" '
  /^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$/ { passed += $1; failed += $3; skipped += $5; next }
  { failed++ }
  END {
    printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
    exit failed > 0 || passed == 0 || (ci != "" && skipped > 0)
  }'
