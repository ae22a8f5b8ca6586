# The complete tool with real processes, kubectl, and an API server that authenticates the tool as
# the kubelet of its Node.
load helpers

setup_file() {
  CLUSTER=$BATS_FILE_TMPDIR/cluster
  export CLUSTER
  mkdir "$CLUSTER"
  (cd "$ROOT" && go build -ldflags '-s -w' -o "$BATS_FILE_TMPDIR/childcluster" ./bats/childcluster)
  "$BATS_FILE_TMPDIR/childcluster" "$CLUSTER" >"$CLUSTER/log" 2>&1 3>&- &
  echo $! >"$CLUSTER/pid"
  eventually started_or_failed
}

started_or_failed() { [[ -e $CLUSTER/ready ]] || gone "$(<"$CLUSTER/pid")"; }

teardown_file() {
  kill "$(<"$CLUSTER/pid")" 2>/dev/null || true
  wait "$(<"$CLUSTER/pid")" || true
}

setup() {
  patient
  PIDS=()
  [[ -e $CLUSTER/ready ]] || cannot "no control plane: $(<"$CLUSTER/log")"
  PATH=$CLUSTER:$PATH
  idler
  own idea
  config "match_commands = ['$OWN']"
  as ws-1 create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "ws-1"}}'
}

teardown() {
  stop_all
  [[ ! -e $CLUSTER/ready ]] || as admin delete node --all --wait=false
}

# as USER ARGUMENT… runs kubectl with the credential of that user.
as() {
  local who=$1
  shift
  kubectl --kubeconfig "$CLUSTER/$who.conf" --cache-dir "$CLUSTER/cache" "$@"
}

watch() { run --separate-stderr "$TOOL" --config "$CONFIG" --node-name ws-1 --kubeconfig "$CLUSTER/ws-1.conf"; }

# annotation NAME prints an annotation of ws-1.
annotation() { as admin get node ws-1 -o "jsonpath={.metadata.annotations.5spot\.finos\.org/reclaim-$1}"; }

@test "a program that starts causes a request, written with the Node's own credential" {
  start "$OWN"
  watch
  [ "$status" -eq 0 ]
  [ "$(annotation requested)" = true ]
  [ "$(annotation reason)" = "process-match: $OWN" ]
  [[ $stderr == *"$(annotation requested-at) match: pid $STARTED,"* ]]
}

reports() { [[ $(annotation agent-state) == *"$1"* ]]; }

@test "while it watches, it reports and renews the state of an armed agent with its own list" {
  install <(sed 's/^readonly RENEW_MS=[0-9]*/readonly RENEW_MS=100/' "$TOOL") "$BATS_TEST_TMPDIR/tool"
  mkdir "$BATS_TEST_TMPDIR/tmp"
  TOOL=$BATS_TEST_TMPDIR/tool TMPDIR=$BATS_TEST_TMPDIR/tmp background --config "$CONFIG" --node-name ws-1 --kubeconfig "$CLUSTER/ws-1.conf"
  eventually reports '"state":"armed"'
  first=$(annotation agent-state)
  [[ $first == *'"renewedAt":"20'*'"ownList":true}' ]]
  renewed() { ! reports "$first"; }
  eventually renewed
  start "$OWN"
  finished
  [ "$(annotation requested)" = true ]
  [ -z "$(ls -A "$BATS_TEST_TMPDIR/tmp")" ]
}

@test "it keeps the state of an armed agent, and reports nothing after it was killed" {
  install <(sed 's/^readonly RENEW_MS=[0-9]*/readonly RENEW_MS=100/' "$TOOL") "$BATS_TEST_TMPDIR/tool"
  as ws-1 annotate node ws-1 '5spot.finos.org/reclaim-agent-state={"state":"armed","version":"v1"}'
  stub kubectl "exec $CLUSTER/kubectl \"\$@\""
  TOOL=$BATS_TEST_TMPDIR/tool background --config "$CONFIG" --node-name ws-1 --kubeconfig "$CLUSTER/ws-1.conf"
  read_twice() { (($(calls kubectl | wc -l) > 1)); }
  eventually read_twice
  reports '"version":"v1"'
  kill -KILL "$WATCHER"
  no_tool() { ! pgrep -f "$BATS_TEST_TMPDIR/tool"; }
  eventually no_tool
}

@test "Case 34: an older request keeps its reason and time" {
  as ws-1 annotate node ws-1 5spot.finos.org/reclaim-{requested=true,reason=earlier,requested-at=2026-04-19T21:30:00Z}
  start "$OWN"
  watch
  [ "$status" -eq 4 ]
  [ "$(annotation reason)" = earlier ]
  [ "$(annotation requested-at)" = 2026-04-19T21:30:00Z ]
}

@test "Case 39: an annotation that is not a request is replaced" {
  start "$OWN"
  as ws-1 annotate node ws-1 5spot.finos.org/reclaim-{requested=false,reason=earlier}
  watch
  [ "$status" -eq 0 ]
  [ "$(annotation requested)" = true ]
  [ "$(annotation reason)" = "process-match: $OWN" ]
}

@test "Case 39: a reason without a request is replaced" {
  start "$OWN"
  as ws-1 annotate node ws-1 5spot.finos.org/reclaim-reason=earlier
  watch
  [ "$status" -eq 0 ]
  [ "$(annotation requested)" = true ]
}

# meddling ARGUMENT… puts a kubectl on PATH that annotates ws-1 as an administrator, once, right
# before the tool's own annotate.
meddling() {
  stub kubectl "
    if [[ \$* == *' annotate '* && ! -e $BATS_TEST_TMPDIR/meddled ]]; then
      touch $BATS_TEST_TMPDIR/meddled
      $CLUSTER/kubectl --kubeconfig $CLUSTER/admin.conf --cache-dir $CLUSTER/cache annotate node ws-1 $* >/dev/null
    fi
    exec $CLUSTER/kubectl \"\$@\""
}

@test "Case 40: after a conflict the Node is read again, and written once" {
  start "$OWN"
  meddling heartbeat=1
  watch
  [ "$status" -eq 0 ]
  [ "$(annotation requested)" = true ]
  [[ $stderr == *Conflict* ]]
  [ "$(calls kubectl | grep -c ' annotate ')" -eq 2 ]
}

@test "Case 40: a request that another client has written in the meantime is kept" {
  start "$OWN"
  meddling 5spot.finos.org/reclaim-{requested=true,reason=first}
  watch
  [ "$status" -eq 4 ]
  [ "$(annotation reason)" = first ]
}

@test "Case 37: after an outage of the API server the request has the time of the match" {
  start "$OWN"
  sed 's#server: .*#server: https://127.0.0.1:1#' "$CLUSTER/ws-1.conf" >"$BATS_TEST_TMPDIR/kubeconfig"
  background --config "$CONFIG" --node-name ws-1 --kubeconfig "$BATS_TEST_TMPDIR/kubeconfig"
  eventually grep -q 'trying again: .*refused' "$BATS_TEST_TMPDIR/err"
  cp "$CLUSTER/ws-1.conf" "$BATS_TEST_TMPDIR/back"
  mv "$BATS_TEST_TMPDIR/back" "$BATS_TEST_TMPDIR/kubeconfig"
  finished
  [ "$(annotation requested)" = true ]
  grep -q "^$(annotation requested-at) match: " "$BATS_TEST_TMPDIR/err"
}

# slow reports whether the webhook delays writes of the Node.
slow() {
  as admin annotate --dry-run=server --request-timeout=1s node ws-1 probe=1 || true
  [[ -e $CLUSTER/webhook-called ]]
}

@test "Case 46: a webhook delays every write by 5 s: the request is stored" {
  start "$OWN"
  as admin create -f "$CLUSTER/webhook.json"
  eventually slow
  watch
  as admin delete -f "$CLUSTER/webhook.json"
  [ "$status" -eq 0 ]
  [ "$(annotation requested)" = true ] # a shorter timeout would cancel every attempt
}

@test "the credential of another node is refused, and the Node is not changed" {
  start "$OWN"
  run "$TOOL" --config "$CONFIG" --node-name ws-1 --kubeconfig "$CLUSTER/ws-2.conf"
  [ "$status" -eq 5 ]
  [[ $output == *'Error from server (Forbidden)'* ]]
  [ -z "$(annotation requested)" ]
}

@test "a missing Node is reported" {
  start "$OWN"
  as admin delete node ws-1
  watch
  [ "$status" -eq 5 ]
  [[ $stderr == *'nodes "ws-1" not found'* ]]
}

@test "an entry with special characters of the shell and kubectl is written unchanged" {
  own '$(id);`=,-'
  config "match_commands = ['$OWN']"
  start "$OWN"
  watch
  [ "$status" -eq 0 ]
  [ "$(annotation reason)" = "process-match: $OWN" ]
}

@test "the clean-up ends kubectl and its wrapper, but not a browser that was opened for a login" {
  local real launch caller browser kubeconfig=$BATS_TEST_TMPDIR/login.conf
  real=$(type -P kubectl)
  stub browser-login 'sleep 900 >/dev/null & echo "$PPID $!" >"$0.pids"; wait'
  cp "$CLUSTER/ws-1.conf" "$kubeconfig"
  kubectl --kubeconfig "$kubeconfig" config set-credentials sso --exec-command=browser-login --exec-api-version=client.authentication.k8s.io/v1beta1
  kubectl --kubeconfig "$kubeconfig" config set-context --current --user=sso
  for launch in exec command 'timeout 900'; do
    stub kubectl "$launch '$real' \"\$@\"; exit"
    rm -f "$BATS_TEST_TMPDIR/bin/browser-login.pids"
    background --config "$CONFIG" --node-name ws-1 --kubeconfig "$kubeconfig" --interval-ms 60000
    eventually test -s "$BATS_TEST_TMPDIR/bin/browser-login.pids"
    read -r caller browser <"$BATS_TEST_TMPDIR/bin/browser-login.pids"
    PIDS+=("$browser")
    kill "$WATCHER"
    eventually gone "$WATCHER"
    eventually gone "$caller"
    [[ $(<"/proc/$browser/stat") == *') '[RSD]' '* ]]
  done
}
