# Runs each row of the conformance table with a real process. The agent's matcher is tested with the
# same rows.
load helpers

setup() {
  patient
  idler
  namespace true || cannot "needs root or unprivileged user namespaces"
}

@test "every row of the conformance table has its verdict with a real process" {
  local number=0 wrong=0 row directory
  while IFS= read -r row; do
    number=$((number + 1))
    directory=$BATS_TEST_TMPDIR/$number
    mkdir -p "$directory/bin"
    namespace "$BATS_TEST_DIRNAME/conformance-row.sh" "$IDLER" "$TOOL" "$directory" "$row" >"$directory/output" 2>&1 || {
      wrong=$((wrong + 1))
      echo "row $number, $(cut -f 2 <<<"$row"): $(<"$directory/output")"
    }
  done < <(tail -n +2 "$ROOT/testdata/conformance/table.tsv")
  [ "$number" -gt 100 ]
  [ "$wrong" -eq 0 ]
}
