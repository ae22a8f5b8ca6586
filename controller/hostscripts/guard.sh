#!/bin/sh
# Ends the pods on a signal of the agent, and cleans a lent host that k0smotron does not clean, as
# after a power cut or a change of its address. Until an agent has armed, it also watches for the owner.
# Usage: guard.sh watch|stand-in|before-k0s [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2030,SC2031
here=${0%/*} root=${2-} in_guard=true
. "$here/clean.sh"
. "$here/files.sh"
. "$here/units.sh"
machine=$(recorded machine) has_owner=$(recorded owner) cleaned_by=$(recorded clean-up) expected=$record/agent-expected

# Seconds between two checks, before and after the Node has registered.
JOIN_INTERVAL=2 INTERVAL=10
# Seconds for which the clean-up is left to k0smotron, and in which the agent can store its request.
GONE_DELAY=20
# Seconds until a kubelet with a credential must have registered, and until k0s must be installed.
# The latter is the hour that the controller gives a join. No pod runs during it.
REGISTER_LIMIT=600 INSTALL_LIMIT=3600
# Seconds for which the API server may reject the kubelet's credential, and have a certificate that
# the kubelet does not trust. The latter is also what a captive portal looks like.
REJECTED_LIMIT=300 UNTRUSTED_LIMIT=3600
# Seconds for which a host with an owner may be awake without an answer, and that one request may take.
SILENCE_LIMIT=43200 REQUEST_LIMIT=8

setting() { sed -n "s/^ *$1: //p" "$data_dir/kubelet.conf"; }

# pem KEY prints the path of a certificate or key of the kubelet. Its kubeconfig has a path or data.
pem() {
  file=$(setting "$1")
  if [ -z "$file" ]; then
    file=$record/$1.$$
    setting "$1-data" | base64 -d >"$file"
  fi
  printf '%s\n' "$file"
}

kubectl() {
  limit $((REQUEST_LIMIT * 5 / 2)) ${k0s_pid:+nsenter --net --mount --target "$k0s_pid"} \
    "$k0s" kubectl --kubeconfig "$data_dir/kubelet.conf" --cache-dir=/dev/null --request-timeout=${REQUEST_LIMIT}s "$@"
}

# get PATH prints the answer of the API server. curl is cheaper than the kubectl in k0s, but the host
# may lack it, and before 7.86 it ignores the address ranges in NO_PROXY.
get() {
  if body=$(system ${k0s_pid:+nsenter --net --mount --target "$k0s_pid"} curl -q --silent --max-time $REQUEST_LIMIT \
    --cacert "$(pem certificate-authority)" --cert "$(pem client-certificate)" --key "$(pem client-key)" "$(setting server)$1"); then
    printf '%s\n' "$body"
  else
    kubectl get --raw "$1" 2>&1
  fi
  rm -f "$record"/*.$$
}

# choose_network sets k0s_pid if the next request is to come from the dedicated IP, which may be the
# only address that reaches the API server. The host asks again if that finds the Node or gets no answer.
choose_network() {
  case $network:$last:$k0s_pid in
    own:unknown: | own:untrusted:* | own:missing:?* | own:rejected:?*) k0s_pid=$(system systemctl show --value -p MainPID k0sworker | grep -vx 0) ;;
    *) k0s_pid='' ;;
  esac
}

# node_name prints the name of the Node. The owner can rename the host while it is lent.
node_name() {
  name=$(printf '%s\n' "$words" | sed -n 's/.*--hostname-override=\([^\\ "]*\).*/\1/p')
  if [ -z "$name" ]; then
    name=$(recorded hostname | tail -n 1)
  fi
  printf '%s\n' "$name" | tr '[:upper:]' '[:lower:]'
}

# is_installed reports whether k0s is installed for this Machine, and reads its unit.
is_installed() { read_unit && [ -e "$unit" ] && [ "$owner" = "$machine" ]; }

# keep_iptables copies the iptables of k0s, which custom clean-up commands delete before the firewall
# is restored. The host's own iptables may be too old to read the rules that kube-router has written.
keep_iptables() {
  original=$data_dir/bin/xtables-nft-multi copy=$record/xtables-nft-multi
  if [ -e "$copy" ] || [ ! -x "$original" ]; then
    return
  fi
  cp "$original" "$copy.$$" || return
  flush "$copy.$$"
  mv "$copy.$$" "$copy"
}

# observe sets node to uninstalled, unknown, rejected, untrusted, missing, present or replaced.
observe() {
  if ! is_installed; then
    node=uninstalled
    return
  fi
  if [ ! -s "$record/unit" ]; then
    cp "$unit" "$record/unit"
  fi
  if [ "$cleaned_by" != controller ]; then
    keep_iptables
  fi
  node=unknown
  if [ -s "$data_dir/kubelet.conf" ]; then
    remove_token
    read_node
  fi
}

read_node() {
  name=$(node_name)
  answer=$(get "/api/v1/nodes/$name?pretty=false")
  case $answer in
    '{"kind":"Node",'*'"uid":"'*'"'*) compare_uid && note_agent ;;
    '{"kind":"Status",'*"nodes \\\"$name\\\" not found"* | *"(NotFound): nodes \"$name\" not found") node=missing ;;
    *'"code":40'[13]* | *"(Unauthorized)"* | *"must be logged in"* | *"(Forbidden)"*) node=rejected ;;
    *x509:*) node=untrusted ;;
  esac
}

# compare_uid compares the Node in the answer with the first one, whose UID it stores.
compare_uid() {
  uid=${answer#*\"uid\":\"}
  uid=${uid%%\"*}
  if [ ! -s "$record/node" ]; then
    echo "$uid" >"$record/node"
    flush "$record/node"
  fi
  node=present
  if [ -s "$record/node" ] && [ "$(cat "$record/node")" != "$uid" ]; then
    node=replaced
  fi
}

# note_agent ends stand_in once the Node has an armed agent or shell tool, or a label that turns them off.
# It also notes whether an agent should run. The shell tool replaces it until the Node gets the taint.
note_agent() {
  case $answer in
    *'\"state\":\"armed\"'* | *'\"state\":\"request'*) [ -e "$record/armed" ] || touch "$record/armed" ;;
    *'/reclaim-agent":"enabled"'*) ;;
    *'/reclaim-agent":"'*) touch "$record/armed" ;;
  esac
  case $answer in
    *'/reclaim-agent":"enabled"'*'/agent-not-armed"'*) [ -e "$expected" ] || touch "$expected" ;;
    *'\"version\":\"reclaim-on-match.sh\"'*) [ ! -e "$expected" ] || rm "$expected" ;;
    *'/reclaim-agent":"enabled"'*) [ -e "$expected" ] || touch "$expected" ;;
    *) [ ! -e "$expected" ] || rm "$expected" ;;
  esac
}

# profile_reserves prints systemReserved of the worker profile, in the form "cpu=100m,memory=2Gi,".
profile_reserves() {
  profile | sed -n '/^systemReserved:/,/^[^ ]/p' |
    sed -n 's/^  \([a-z-]*\): "*\([0-9A-Za-z.]*\)"*$/\1=\2,/p' | tr -d '\n'
}

# follow_profile lets cgroupRoot and systemReserved of a worker profile take effect, which the flags
# of the join would override. The profile is not on the host before k0s has started.
follow_profile() {
  if [ -e "$record/profile-read" ] || [ -z "$(profile)" ]; then
    return
  fi
  edit='' slice=$(recorded slice) memory=memory=$(recorded reserved)
  if [ -n "$slice" ] && profile | grep -q '^cgroupRoot: /.'; then
    # The profile chooses the cgroups, so remove each flag that names the idle slice.
    edit="s|--[a-z-]*cgroup[a-z-]*=/${slice}[^\\\\ ]*||g;"
    rm -f "$drop_ins/10-5spot-priority.conf"
  fi
  # The kubelet uses the last value for memory: spec.memoryReserve if set, otherwise the profile's.
  pairs=$(profile_reserves)
  merged=$memory,${pairs%,}
  if [ -n "$(recorded reserve)" ]; then
    merged=$pairs$memory
  fi
  if [ -n "$pairs" ]; then
    edit="$edit s|--system-reserved=$memory |--system-reserved=$merged |"
  fi
  if [ -n "$edit" ] && [ "$(sed "$edit" "$unit")" != "$(cat "$unit")" ]; then
    echo "Restarting k0s with the settings of its worker profile"
    stop_k0s
    sed -i "$edit" "$unit"
    system systemctl daemon-reload
    system systemctl start --no-block k0sworker
  fi
  touch "$record/profile-read"
}

agent_has_failed() {
  ! system systemctl --quiet is-active 5spot-reclaim-agent || return 1
  [ -e "$expected" ] || system systemctl --quiet is-enabled 5spot-reclaim-agent
}

# owner_is_unheard reports whether a listed program runs while the agent cannot request the removal,
# because it has failed or its credential does not work. If the agent's program gives no answer either,
# join.sh checks the list of the join. patience is the number of seconds that the agent has to recover.
owner_is_unheard() {
  agent=$root/usr/local/bin/5spot-reclaim-agent patience=$GONE_DELAY
  if [ ! -x "$agent" ] && [ ! -e "$expected" ]; then
    return 1
  fi
  if [ "$node" != rejected ] && [ "$node" != untrusted ] && ! agent_has_failed; then
    return 1
  fi
  report=$(limit 20 "$agent" check 2>/dev/null)
  case $?:$report in 3:*) return 0 ;; 0:?*) return 1 ;; esac # an empty file also exits with 0
  [ -e "$expected" ] && [ "$node" != leaving ] || return 1
  patience=$INTERVAL
  sh "$here/join.sh" "$root" check-owner ignore-keep >/dev/null 2>&1
  [ $? = 75 ]
}

# end_pods CAUSE kills the pods and stops k0s, which the file "leaving" keeps from starting again. It
# deletes nothing: until the host is cleaned, the agent can still store its request.
end_pods() (
  if [ -e "$record/leaving" ] || ! is_installed; then
    return
  fi
  kill_kubelet
  kill_runtime
  each_pod_cgroup kill_cgroup cpu
  printf 'Ending the pods, because %s\n' "$1"
  touch "$record/leaving"
  end_idle
  lock_record
  if has_record; then
    stop_k0s
  fi
) </dev/null

# on_reclaim REASON handles a request that is still open after five seconds.
on_reclaim() { end_pods "the controller has not acted on a request: $1"; }

# on_deleted UID ignores the Node of an earlier join, whose deletion an agent can report late.
on_deleted() {
  if read -r uid <"$record/node" && [ "$uid" = "$1" ]; then
    end_pods "the Node was deleted after a request"
  fi
}

# listen PIPE FUNCTION calls a function for each line that the agent writes into a named pipe. It has
# a process of its own, because watch can wait for the API server for a long time.
listen() {
  if [ -p "$record/$1" ] || mkfifo -m 600 "$record/$1"; then
    while IFS= read -r line; do "$2" "$line"; done <>"$record/$1" &
    listeners="$listeners $!"
  fi
}

# start_listening also reaps the processes. On cgroup v1, systemd may otherwise wait 90 s for them.
start_listening() {
  listeners=''
  trap 'kill $listeners; wait $listeners 2>/dev/null' EXIT
  listen reclaim on_reclaim
  listen node-deleted on_deleted
  if [ -n "$(recorded agent)" ]; then
    sh "$0" stand-in "$root" &
    listeners="$listeners $!"
  fi
}

# owner_objects sets reason if the owner wants the machine and no agent acts for him. Before the Node
# has registered, no pod runs, and a request could not be stored.
owner_objects() {
  is_installed && [ -s "$data_dir/kubelet.conf" ] || return 1
  reason=$(sh "$here/join.sh" "$root" check-owner 2>/dev/null)
  [ -n "$reason" ] || return 1
  # An agent can have armed since the last answer of the API server.
  system systemctl show --property=StatusText 5spot-reclaim-agent | grep -qE '^StatusText=(armed|request)' && touch "$record/armed"
  observe && [ ! -e "$record/armed" ] || return 1
  [ "$node" != replaced ] && { [ "$node" != missing ] || [ -s "$record/node" ]; }
}

# stand_in does the work of an agent that has never armed: it ends the pods, and requests a reclaim.
stand_in() {
  REQUEST_LIMIT=1
  until owner_objects; do
    system sleep 1 && [ -d "$record" ] && [ ! -e "$record/armed" ] && [ ! -e "$record/leaving" ] || return 0
  done
  end_pods "the owner needs the machine, and no agent has armed: $reason" &
  REQUEST_LIMIT=8 key=5spot.finos.org/reclaim at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
  until kubectl annotate --overwrite node "$name" "$key-requested=true" "$key-reason=$reason" "$key-requested-at=$at"; do
    system sleep 2 || break
    [ -s "$data_dir/kubelet.conf" ] || break
  done
  wait
}

# has_vanished reports whether the API server has not answered for too long. It adds up the time on the
# disk, across boots. A longer step than a minute is a jump of the clock, as after a suspend.
has_vanished() {
  before=${now-} now=$(date +%s)
  if [ "$node" != unknown ] && [ "$node" != untrusted ]; then
    [ ! -e "$record/silence" ] || rm "$record/silence"
    return 1
  fi
  echo $((now - ${before:-$now})) >>"$record/silence"
  awk -v limit=$SILENCE_LIMIT '$1 > 0 && $1 <= 60 { sum += $1 } END { exit sum < limit }' "$record/silence"
}

leave() {
  echo "Removing the cluster from this machine: $1"
  clean_up
  exit
}

# leave_after SECONDS REASON leaves if node has had its value for that long.
leave_after() {
  if [ "$waited" -ge "$1" ]; then
    leave "$2"
  fi
}

# decide leaves if there is a reason, and otherwise sets the pause until the next check.
decide() {
  pause=$INTERVAL
  if [ -s "$record/node" ]; then
    REGISTER_LIMIT=$GONE_DELAY
  elif [ "$waited" -lt $REGISTER_LIMIT ]; then
    pause=$JOIN_INTERVAL
  fi
  if [ -s "$record/unit" ]; then
    INSTALL_LIMIT=$GONE_DELAY
  fi
  case $node in
    leaving) leave_after $GONE_DELAY "k0smotron has not run the clean-up" ;;
    replaced) leave "its Node has been replaced" ;;
    missing) leave_after $REGISTER_LIMIT "its Node does not exist" ;;
    uninstalled) leave_after $INSTALL_LIMIT "k0s is not installed" ;;
    rejected) leave_after $REJECTED_LIMIT "the API server rejects its credential" ;;
    untrusted) leave_after $UNTRUSTED_LIMIT "the certificate of the API server is not trusted" ;;
  esac
  if [ -n "$has_owner" ] && has_vanished; then
    leave "the API server has not answered for 12 hours"
  fi
  unheard=$((unheard + pause))
  if ! owner_is_unheard; then
    unheard=0
  elif [ $unheard -gt "$patience" ]; then
    leave "a listed program runs, and the agent cannot report it"
  fi
}

# watch counts its own pauses instead of reading the clock, which jumps when the host wakes up.
watch() {
  if [ -e "$record/leaving" ]; then
    leave "its clean-up is not complete"
  fi
  start_listening
  last='' waited=0 unheard=0 k0s_pid='' network=$(recorded network)
  while [ -d "$record" ]; do
    node=leaving
    if [ ! -e "$record/leaving" ]; then
      choose_network
      observe
    fi
    if [ "$node" != "$last" ]; then
      last=$node waited=0
    fi
    decide
    if [ "$node" != uninstalled ] && [ "$node" != leaving ]; then
      follow_profile
    fi
    system sleep $pause || exit
    waited=$((waited + pause))
  done
}

# before_k0s fails if the Node was deleted while k0s did not run, because the kubelet would register
# it again. At the first start, it also fails if the owner has objected since the join began.
before_k0s() {
  node=unknown
  if [ -s "$record/node" ]; then
    observe
  fi
  if [ "$node" = missing ] || [ "$node" = replaced ]; then
    touch "$record/leaving"
    return 1
  fi
  # At the first start, commands of the user may have renamed the host, the files of the join are no
  # longer needed, and the units must survive a power cut. Later files belong to the next attempt.
  if [ -e "$root/run/5spot-join/cgroup-flags" ]; then
    ask_owner || return 1
    printf 'hostname %s\n' "$(uname -n)" >>"$record/data"
    rm -rf "$root/run/5spot-join"
    flush "$units/k0sworker.service" "$record/data"
  fi
  prepare_slice
  return 0
}

if [ "$1" = watch ]; then
  watch
elif [ "$1" = stand-in ]; then
  stand_in
else
  before_k0s
fi
