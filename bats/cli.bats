# Flags, exit codes and required tools.
load helpers

setup() {
  patient
  PIDS=()
  config 'match_commands = ["never-to-be-seen"]'
}

teardown() {
  stop_all
  [[ -z ${PUBLIC-} ]] || rm -rf "$PUBLIC"
}

scan() { run --separate-stderr "$TOOL" --once --dry-run --config "$CONFIG" "$@"; }

@test "--help lists every flag, exit status and the supported subset of TOML" {
  run "$TOOL" --help
  [ "$status" -eq 0 ]
  for word in --config --node-name --kubeconfig --once --dry-run --interval-ms 'Exit status' 'Refused, though TOML'; do
    [[ $output == *"$word"* ]]
  done
  for status in 0 1 2 3 4 5 6; do [[ $output == *$'\n'"  $status  "* ]]; done
}

@test "without a match the exit status is 1" {
  scan
  [ "$status" -eq 1 ]
  [[ $stderr == *'nothing matched'* ]]
}

@test "it works where sh is bash" {
  ln -s "$BASH" "$BATS_TEST_TMPDIR/sh"
  run -1 "$BATS_TEST_TMPDIR/sh" "$TOOL" --once --dry-run --config "$CONFIG"
  [[ $output == *'nothing matched'* ]]
}

@test "another shell gives exit status 6 and one sentence that names bash" {
  command -v dash || cannot 'dash is not installed'
  run -6 dash "$TOOL" --once --dry-run --config "$CONFIG"
  [ "${#lines[@]}" -eq 1 ]
  [[ $output == *'needs bash'* ]]
}

@test "an invalid argument gives exit status 2 and one sentence with the remedy" {
  local arguments
  for arguments in '--frequency 3' 'stray' '--config' '--interval-ms 9' '--interval-ms 60001' '--interval-ms 0x20' '--interval-ms -5' \
    '--config=' '--interval-ms=9' '--once=no' '--frequency=3' '--interval-ms 18446744073709551866'; do
    # shellcheck disable=SC2086 # several arguments
    scan $arguments
    [ "$status" -eq 2 ]
    [ "${#stderr_lines[@]}" -eq 1 ]
  done
}

@test "without --dry-run, --node-name and a readable kubeconfig are required at the start" {
  run "$TOOL" --config "$CONFIG" --kubeconfig "$CONFIG"
  [ "$status" -eq 2 ]
  [[ $output == *'--node-name is missing'* ]]
  run "$TOOL" --config "$CONFIG" --kubeconfig "$CONFIG" --node-name '-o yaml'
  [ "$status" -eq 2 ]
  [[ $output == *"cannot be the name of a Node"* ]]
  run "$TOOL" --config "$CONFIG" --node-name ws-1 --kubeconfig /nowhere/kubelet.conf
  [ "$status" -eq 2 ]
  [[ $output == *'/nowhere/kubelet.conf is not a readable file'* ]]
}

@test "the credential is found in the data directory of k0s" {
  echo "ExecStart=/usr/local/bin/k0s worker --data-dir=$BATS_TEST_TMPDIR --debug" >"$BATS_TEST_TMPDIR/unit"
  touch "$BATS_TEST_TMPDIR/kubelet.conf"
  run bash -c 'source "$1"; find_kubeconfig "$2"; echo "$kubeconfig"' - "$TOOL" "$BATS_TEST_TMPDIR/unit"
  [ "$output" = "$BATS_TEST_TMPDIR/kubelet.conf" ]
}

@test "--interval-ms overrides poll_interval_ms" {
  config $'match_commands = ["never-to-be-seen"]\npoll_interval_ms = 1000'
  scan
  [[ $stderr == *'every 1000 ms'* ]]
  scan --interval-ms 0020
  [[ $stderr == *'every 20 ms'* ]]
}

# only NAME… removes everything but these programs from PATH.
only() {
  local name bin=$BATS_TEST_TMPDIR/only
  mkdir -p "$bin"
  for name; do ln -s "$(type -P "$name")" "$bin/$name"; done
  ONLY=$bin
}

@test "a missing tool gives exit status 6; a dry run does not need kubectl" {
  touch "$BATS_TEST_TMPDIR/kubeconfig"
  only env bash tr mktemp rm sleep cat
  PATH=$ONLY run "$TOOL" --dry-run --once --config "$CONFIG"
  [ "$status" -eq 6 ]
  [[ $output == *'pgrep is missing; install it'* ]]
  only pgrep
  PATH=$ONLY run "$TOOL" --config "$CONFIG" --node-name ws-1 --kubeconfig "$BATS_TEST_TMPDIR/kubeconfig"
  [ "$status" -eq 6 ]
  [[ $output == *'kubectl is missing; install it'* ]]
  PATH=$ONLY run "$TOOL" --dry-run --once --config "$CONFIG"
  [ "$status" -eq 1 ]
}

@test "k0s kubectl writes the request, but only if there is no kubectl" {
  local flags=(--once "--config=$CONFIG" --node-name=ws-1 "--kubeconfig=$CONFIG")
  idler
  own idea
  config "match_commands = ['$OWN']"
  start "$OWN"
  stub k0s 'echo "7 uid-1 "'
  stub kubectl 'echo "7 uid-1 "'
  run -0 "$TOOL" "${flags[@]}"
  [ -z "$(calls k0s)" ]
  only env bash tr mktemp rm sleep pgrep k0s
  PATH=$ONLY run -0 "$TOOL" "${flags[@]}"
  run calls k0s
  [[ ${lines[1]} == "kubectl --kubeconfig=$CONFIG "*' annotate node ws-1 '*reclaim-requested=true* ]]
}

@test "k0s is found although sudo has removed its directory from PATH" {
  idler
  own idea
  config "match_commands = ['$OWN']"
  start "$OWN"
  stub k0s 'echo "7 uid-1 "'
  only env bash tr mktemp rm sleep pgrep
  LOCAL_BIN=$BATS_TEST_TMPDIR/bin PATH=$ONLY run -0 "$TOOL" --once "--config=$CONFIG" --node-name=ws-1 "--kubeconfig=$CONFIG"
  [[ $(calls k0s) == *' annotate node ws-1 '*reclaim-requested=true* ]]
}

@test "the script runs without being a file" {
  local way ways=(
    'bash -s -- "$@" <"$TOOL"' 'cat "$TOOL" | bash -s -- "$@"' 'cat "$TOOL" | bash /dev/stdin "$@"' 'bash <(cat "$TOOL") "$@"'
    'bash -c "$(<"$TOOL")" -- "$@"' 'bash -c "$(<"$TOOL")" "$@"' 'eval "$(<"$TOOL")"' 'PATH=$PATH:${TOOL%/*} bash "${TOOL##*/}" "$@"'
  )
  idler
  own idea
  for way in "${ways[@]}"; do
    TOOL=$TOOL run -1 bash -c "$way" bash --dry-run --once --config "$CONFIG"
    [[ $output == *'nothing matched' ]]
  done
  config "match_commands = ['$OWN']"
  start "$OWN"
  for way in "${ways[@]}"; do
    TOOL=$TOOL run -0 bash -c "$way" bash --dry-run --once --config "$CONFIG"
    [[ $output == *"match: pid $STARTED,"*'would annotate'* ]]
  done
}

@test "with bash -c, the first flag keeps its value" {
  run -1 bash -c "$(<"$TOOL")" --config "$CONFIG" --dry-run --once
  [[ $output == *'nothing matched' ]]
}

# after_hang_up scans once, and sets status. The log loses its reader before the scan.
after_hang_up() {
  stub kubectl 'echo "7 uid-1 "'
  mkfifo "$BATS_TEST_TMPDIR/session"
  stub pgrep "[[ \$1 == --version ]] || while [[ ! -e '$BATS_TEST_TMPDIR/ended' ]]; do sleep 0.1; done; exec '$(type -P pgrep)' \"\$@\""
  bash -s -- --once "--config=$CONFIG" --node-name=ws-1 "--kubeconfig=$CONFIG" <"$TOOL" 2>"$BATS_TEST_TMPDIR/session" 3>&- &
  WATCHER=$!
  PIDS+=("$WATCHER")
  read -r _ <"$BATS_TEST_TMPDIR/session"
  touch "$BATS_TEST_TMPDIR/ended"
  status=0
  wait "$WATCHER" || status=$?
}

@test "the request is written after the SSH session has ended" {
  idler
  own idea
  config "match_commands = ['$OWN']"
  start "$OWN"
  after_hang_up
  [ "$status" -eq 0 ]
  [[ $(calls kubectl) == *' annotate node ws-1 '*reclaim-requested=true* ]]
}

@test "without a match, nothing is written after the SSH session has ended" {
  after_hang_up
  [ "$status" -eq 1 ]
  [ -z "$(calls kubectl)" ]
}

@test "a value may follow its flag after an equals sign" {
  cp "$CONFIG" "$BATS_TEST_TMPDIR/a=b c.toml"
  HOME=$BATS_TEST_TMPDIR run -1 "$TOOL" --once=true --dry-run=client '--config=~/a=b c.toml' --interval-ms=20
  [[ $output == *'every 20 ms'* ]]
}

@test "--help fits 100 columns" {
  run -0 "$TOOL" --help
  for line in "${lines[@]}"; do ((${#line} <= 100)); done
}

@test "the pgrep of busybox is refused at the start" {
  stub pgrep 'echo "pgrep: unrecognized option: version" >&2; echo "BusyBox v1.36.1 multi-call binary." >&2; exit 1'
  scan
  [ "$status" -eq 6 ]
  [[ $stderr == *'pgrep is not that of procps and may find less; install procps' ]]
}

@test "a failure of pgrep is an error" {
  stub pgrep '[[ $1 != --version ]] || { echo "pgrep from procps-ng"; exit; }; exit 3'
  scan
  [ "$status" -eq 6 ]
  [[ $stderr == *'pgrep failed with status 3'* ]]
}

@test "Case 20: in a PID namespace of its own it reports that other processes are hidden" {
  namespace true || cannot "needs root or unprivileged user namespaces"
  run namespace "$TOOL" --once --dry-run --config "$CONFIG"
  [ "$status" -eq 6 ]
  [[ $output == *"no process but this script's own can be seen"* ]]
  [[ $output != *armed* ]]
}

@test "Case 20: with hidepid it reports that other processes are hidden" {
  namespace setpriv --reuid 65534 --regid 65534 --clear-groups true || cannot "needs root with the right to create namespaces"
  public
  run namespace bash -c 'mount -o remount,hidepid=2 /proc && setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; exit "$?"' \
    - "$PUBLIC/tool" --once --dry-run --config "$PUBLIC/reclaim.toml"
  [ "$status" -eq 6 ]
  [[ $output == *'processes are hidden'* ]]
  [[ $output != *armed* ]]
}

@test "an unprivileged user can match the programs of other users" {
  as_nobody true || cannot "needs root, to run as another user"
  idler
  own long-enough-a-name
  config "match_commands = ['$OWN']"
  public
  start "$OWN"
  run as_nobody "$PUBLIC/tool" --once --dry-run --config "$PUBLIC/reclaim.toml"
  [ "$status" -eq 0 ]
}
