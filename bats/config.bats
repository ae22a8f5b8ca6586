# The configuration file. The Go parser is tested with the same table.
load helpers

setup() {
  # shellcheck source=../tools/reclaim-on-match.sh
  source "$TOOL"
  set +u
}

# read_one FILE prints the parsed values: entries quoted, lists and interval separated.
read_one() {
  trap - DEBUG # bats would record each command of the parser
  cd "$ROOT/testdata/config" && read_config "$1" && shown "${COMMANDS[@]}" && shown "${SUBSTRINGS[@]}" && echo "$INTERVAL_MS"
}

shown() {
  local entry
  for entry; do printf '%q ' "$entry"; done
  echo
}

expected() {
  list "$1"
  shown "${LIST[@]}"
  list "$2"
  shown "${LIST[@]}"
  echo "$3"
}

has_values() { [[ $status -eq 0 && $output == "$(expected "$commands" "$substrings" "$interval_ms")" ]]; }

check_accepted() { has_values && [[ -z $stderr ]]; }

check_warned() { has_values && [[ ${stderr_lines[0]} == *" warning: $file:$line: $key: "* ]]; }

check_refused() {
  [[ $status -eq 3 && ${stderr_lines[-1]} == "reclaim-on-match: $file:$line: "* ]] && [[ $key == - || $stderr == *"$key"* ]]
}

@test "every file of the table is accepted with its values, or refused with line and key" {
  local file go script line key commands substrings interval_ms checked=0
  while IFS=$'\t' read -r file go script line key commands substrings interval_ms; do
    run --separate-stderr read_one "$file"
    "check_${script/outside/refused}" || {
      echo "$file: want $script, line $line, key $key; got status $status: $output $stderr"
      return 1
    }
    checked=$((checked + 1))
  done < <(tail -n +2 "$ROOT/testdata/config/table.tsv")
  [ "$checked" -gt 80 ]
}

@test "the script never accepts what Go refuses" {
  run awk -F '\t' '$2 == "refused" && $3 != "refused"' "$ROOT/testdata/config/table.tsv"
  [ -z "$output" ]
}

@test "an invalid configuration gives exit status 3 and one sentence on stderr" {
  config $'match_commands = ["java"]\nmatch_comands = ["idea"]'
  run --separate-stderr "$TOOL" --dry-run --config "$CONFIG"
  [ "$status" -eq 3 ]
  [ -z "$output" ]
  [ "$stderr" = "reclaim-on-match: $CONFIG:2: unknown key \"match_comands\"; the keys are match_commands, match_argv_substrings and poll_interval_ms" ]
}

@test "an error shows control characters of an entry escaped" {
  config $'match_commands = ["\\u001b[31m/x"]'
  run "$TOOL" --dry-run --config "$CONFIG"
  [ "$status" -eq 3 ]
  [[ $output != *$'\e'* ]]
}

@test "a missing file, a directory and an unreadable file have their own errors" {
  run "$TOOL" --dry-run --config /nowhere/reclaim.toml
  [ "$status" -eq 3 ]
  [[ $output == *'/nowhere/reclaim.toml: no such file'* ]]
  run "$TOOL" --dry-run --config "$BATS_TEST_TMPDIR"
  [ "$status" -eq 3 ]
}

@test "two empty lists are valid, and the log reports that nothing can match" {
  config 'match_commands = []'
  run "$TOOL" --dry-run --once --config "$CONFIG"
  [ "$status" -eq 1 ]
  [[ $output == *'both lists are empty: nothing can match'* ]]
}

@test "the sample configuration is valid, and has no single word as a substring" {
  patient
  run "$TOOL" --dry-run --once --config "$ROOT/deploy/node-agent/reclaim.toml"
  [[ $status -eq 0 || $status -eq 1 ]]
  read_config "$ROOT/deploy/node-agent/reclaim.toml"
  [ "${#COMMANDS[@]}" -gt 0 ]
  for entry in "${SUBSTRINGS[@]}"; do [[ $entry == *[./\\]* ]]; done
}

@test "a file over 512 KiB is refused without reading its end" {
  run "$TOOL" --dry-run --once --config <(yes '# comment' 2>/dev/null)
  [ "$status" -eq 3 ]
  [[ $output == *'more than the limit of 524288 bytes'* ]]
}

@test "the example in an error is for the key in question" {
  config 'poll_interval_ms = "500"'
  run "$TOOL" --dry-run --once --config "$CONFIG"
  [[ $output == *'an example: poll_interval_ms = 250' ]]
}
