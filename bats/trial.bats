# The trial without a cluster: --once --dry-run lists every match.
load helpers

setup() {
  patient
  PIDS=()
  idler
  own ide
}

teardown() { stop_all; }

@test "each matching process is listed once, and the request is that of the first" {
  config "match_commands = ['$OWN']
match_argv_substrings = ['--open=$OWN']"
  start editor "--open=$OWN"
  start "$OWN" "--open=$OWN"
  start "$OWN"
  run -0 --separate-stderr "$TOOL" --once --dry-run --config "$CONFIG"
  for pid in "${PIDS[@]}"; do [ "$(grep -c "match: pid $pid," <<<"$stderr")" -eq 1 ]; done
  [ "${#lines[@]}" -eq 4 ]
  [[ ${lines[2]} == *"reclaim-reason: process-match: $OWN" ]]
}

@test "a listed program in whose terminal the trial runs is named" {
  config "match_commands = ['$OWN']"
  cp "$BASH" "$BATS_TEST_TMPDIR/$OWN"
  run -1 "$BATS_TEST_TMPDIR/$OWN" -c '"$@"; exit "$?"' - "$TOOL" --once --dry-run --config "$CONFIG"
  [[ $output == *"name '$OWN', is ignored because it started this script"* ]]
}

@test "the manual's command finds an IDE, but no launcher or runtime" {
  local words name
  # The PID namespace hides the programs that the developer has open.
  namespace true || cannot "needs root or unprivileged user namespaces"
  cd "$ROOT"
  read -r -a words < <(grep -m 1 '^tools/reclaim-on-match.sh ' docs/start/shell-tool.md)
  for name in idea code java steam jetbrains-toolbox; do install -D "$IDLER" "$BATS_TEST_TMPDIR/programs/$name"; done
  run -0 namespace bash -c '
    source bats/processes.bash
    for program in "$1"/*; do
      "$program" &
      eventually named $! "${program##*/}"
    done
    "${@:2}"
    exit "$?"' - "$BATS_TEST_TMPDIR/programs" "$TOOL" "${words[@]:1}"
  [[ $output == *'name code,'*'name idea,'* ]]
  [ "$(grep -c 'match: pid' <<<"$output")" -eq 2 ]
}
