# Matching that rows of the conformance table cannot express, because it depends on how a process
# starts or on when it is read.
load helpers

setup() {
  patient
  PIDS=()
  idler
  own idea
}

teardown() { stop_all; }

scan() { run --separate-stderr "$TOOL" --once --dry-run --config "$CONFIG"; }

commands() { config "match_commands = ['$1']"; }
substrings() { config "match_argv_substrings = ['$1']"; }

# script NAME TEXT runs a bash script with that file name. The script can wait for a line from the
# FIFO in $1, which release writes.
script() {
  local file=$BATS_TEST_TMPDIR/processes/$1
  FIFO=$BATS_TEST_TMPDIR/fifo
  mkdir -p "${file%/*}"
  [[ -p $FIFO ]] || mkfifo "$FIFO"
  printf '#!%s\n%s\n' "$BASH" "$2" >"$file"
  chmod +x "$file"
  "$file" "$FIFO" 3>&- &
  STARTED=$!
  PIDS+=("$STARTED")
  eventually named "$STARTED" "$1"
}

# unrelated starts a process named $OWN-x that is not a child of the test.
unrelated() {
  ln "$IDLER" "$BATS_TEST_TMPDIR/$OWN-x"
  setsid --fork "$BATS_TEST_TMPDIR/$OWN-x" 3>&-
  eventually pgrep -x "$OWN-x"
  STARTED=$(pgrep -x "$OWN-x")
  PIDS+=("$STARTED")
}

release() { echo >"$FIFO"; }

# watching waits until the tool has scanned all processes at least once without a match.
watching() {
  stub pgrep "exec $(type -P pgrep) \"\$@\""
  background --config "$CONFIG" --dry-run --interval-ms 10
  eventually scanned_twice
}

scanned_twice() { (($(calls pgrep | wc -l) > 3)); }

@test "Case 5: a program started through /proc/self/exe is called exe, and matches by its arguments" {
  mkfifo "$BATS_TEST_TMPDIR/fifo"
  bash -c 'exec -a "/opt/$0/bin/idea" /proc/self/exe -c "read -r _ <>$1"' "$OWN" "$BATS_TEST_TMPDIR/fifo" 3>&- &
  STARTED=$!
  PIDS+=("$STARTED")
  eventually named "$STARTED" exe
  commands "$OWN"
  scan
  [ "$status" -eq 1 ]
  substrings "/$OWN/bin/"
  scan
  [ "$status" -eq 0 ]
}

@test "Case 7: the command name of a shell script is its file name" {
  commands "$OWN"
  script "$OWN.sh" 'read -r _ <>"$1"'
  scan
  [ "$status" -eq 1 ]
  start "$OWN"
  scan
  [ "$status" -eq 0 ]
}

@test "Case 9: a program that renames itself is found by the next scan" {
  commands "$OWN"
  script sleeper 'read -r _ <>"$1"; printf %s '"$OWN"' >/proc/$$/comm; read -r _ <>"$1"'
  watching
  release
  finished
}

@test "Case 12: the tool and its parent processes never match" {
  substrings "$OWN"
  mv "$CONFIG" "$BATS_TEST_TMPDIR/$OWN.toml"
  run bash -c '"$@"; exit' "$OWN" "$TOOL" --once --dry-run --config "$BATS_TEST_TMPDIR/$OWN.toml"
  [ "$status" -eq 1 ]
}

@test "Case 12: family includes the ancestors and descendants of the tool only" {
  # shellcheck source=../tools/reclaim-on-match.sh
  source "$TOOL"
  start "$OWN"
  family "$STARTED"
  family "$PPID"
  unrelated
  run ! family "$STARTED"
}

@test "Case 13: a substring is found behind 60,000 bytes of arguments" {
  substrings "org.$OWN.Main"
  start "tool" "$(printf '%060000d' 0)" "org.$OWN.Main"
  scan
  [ "$status" -eq 0 ]
}

@test "Case 13: a substring behind 140,000 bytes is not found, because pgrep reads 128 KiB" {
  substrings "org.$OWN.Main"
  start "tool" "$(printf '%070000d' 0)" "$(printf '%070000d' 0)" "org.$OWN.Main"
  scan
  [ "$status" -eq 1 ]
  [[ $("$TOOL" --help) == *'pgrep reads the first 128 KiB'* ]]
}

@test "Case 15: a process that ends before it is read is skipped" {
  commands "$OWN"
  start "$OWN"
  stub pgrep "[[ \$1 == --version ]] || echo 4194305; exec $(type -P pgrep) \"\$@\""
  scan
  [ "$status" -eq 0 ]
  [[ $stderr == *"pid $STARTED,"* ]]
}

@test "Case 17: a process that was read before its exec is read again" {
  commands "$OWN"
  ln "$IDLER" "$BATS_TEST_TMPDIR/$OWN"
  script forked 'read -r _ <>"$1"; exec '"$BATS_TEST_TMPDIR/$OWN"
  watching
  release
  finished
}

@test "Case 18: a PID that is reused between two reads is skipped" {
  # shellcheck source=../tools/reclaim-on-match.sh
  source "$TOOL"
  COMMANDS=("$OWN-x")
  unrelated
  run matches command "$STARTED"
  [ "$status" -eq 0 ]
  eval "true_$(declare -f read_stat)"
  reads=0
  read_stat() { true_read_stat "$1" && started+=$((reads++)); }
  run matches command "$STARTED"
  [ "$status" -eq 1 ]
}

@test "Case 19: command names match while the arguments of a process block" {
  namespace true || cannot "needs root or unprivileged user namespaces"
  config "match_commands = ['$OWN']
match_argv_substrings = ['/nothing/']"
  ln "$IDLER" "$BATS_TEST_TMPDIR/$OWN"
  run limited_namespace bash -c '
    mkfifo "$1/blocking"
    "$2" &
    mount --bind "$1/blocking" "/proc/$!/cmdline"
    (until grep -q hangs "$1/err"; do sleep 0.1; done; exec "$1/$3") &
    "$4" --dry-run --config "$1/reclaim.toml" 2>"$1/err"
    exit "$?"' - "$BATS_TEST_TMPDIR" "$IDLER" "$OWN" "$IMPATIENT"
  [ "$status" -eq 0 ]
  [ "$(grep -c hangs "$BATS_TEST_TMPDIR/err")" -eq 1 ]
}

@test "Case 19: --once does not report that nothing matched if a process cannot be read" {
  namespace true || cannot "needs root or unprivileged user namespaces"
  substrings /nothing/
  run limited_namespace bash -c '
    mkfifo "$1/blocking"
    "$2" &
    mount --bind "$1/blocking" "/proc/$!/cmdline"
    "$3" --once --dry-run --config "$1/reclaim.toml"
    exit "$?"' - "$BATS_TEST_TMPDIR" "$IDLER" "$IMPATIENT"
  [ "$status" -eq 6 ]
  [[ $output == *'cannot be read and may match'* ]]
}

@test "names and arguments match while pgrep is slow" {
  TOOL=$IMPATIENT
  start "$OWN"
  stub pgrep '[[ $1 != --version ]] || { echo "pgrep from procps-ng"; exit; }; exec sleep 600'
  for list in commands substrings; do
    "$list" "$OWN"
    scan
    [ "$status" -eq 0 ]
  done
}

@test "a pasted name matches, beside an entry that is skipped" {
  start "$OWN"
  config "match_commands = ['kubelet', \" \\u201c$OWN\\u201d\\u00a0\"]"
  scan
  [ "$status" -eq 0 ]
}

@test "Case 30: a process that ran before the tool is found, whatever its children are" {
  commands "$OWN"
  script "$OWN" 'read -r _ <>"$1" & trap "kill $!; exit" TERM; read -r _ <>"$1"'
  scan
  [ "$status" -eq 0 ]
}

@test "an agent on the same host finds no entry and no interpreter in the arguments of pgrep" {
  config "match_commands = ['idea']
match_argv_substrings = ['com.intellij', '--game']"
  stub pgrep "echo \"\$*\" >>$BATS_TEST_TMPDIR/arguments; exec $(type -P pgrep) \"\$@\""
  scan
  [ "$(wc -l <"$BATS_TEST_TMPDIR/arguments")" -eq 3 ]
  run ! grep -E 'idea|intellij|--g|python|node' "$BATS_TEST_TMPDIR/arguments"
}

@test "Case 35: pgrep gets 15 bytes of a longer name, because it rejects more" {
  own long-enough-a-name
  commands "$OWN"
  start "$OWN"
  stub pgrep "[[ \${3//[][]/} != *'${OWN:0:16}'* ]] || { echo 'pgrep: pattern longer than 15' >&2; exit 1; }; exec $(type -P pgrep) \"\$@\""
  scan
  [ "$status" -eq 0 ]
}

# Without the job in prepare, bash 5 grows by 48 kB or more.
@test "--dry-run does not grow during 1,000 scans" {
  run -0 bash -c 'source "$1"; dry_run=1; prepare
    for scans in 100 1000; do
      while ((scans--)); do collect true; done
      while read -r key kb _; do [[ $key != Anonymous: ]] || echo "$kb"; done <"/proc/$$/smaps_rollup"
    done' - "$TOOL"
  ((lines[0] > 0 && lines[1] - lines[0] < 24))
}
