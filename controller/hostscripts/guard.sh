#!/bin/sh
# Ends the pods on a signal of the agent, and cleans a lent host that k0smotron does not clean, as
# after a power cut or a change of its address. Until an agent has armed, it also watches for the owner.
# With idle priority, it ends the loan when memory is short.
# Usage: guard.sh watch|stand-in|before-k0s [ROOT], or guard.sh request ROOT REASON. ROOT replaces / in
# tests, and is otherwise empty.
# shellcheck source-path=SCRIPTDIR disable=SC2030,SC2031
here=${0%/*} root=${2-} in_guard=true
. "$here/clean.sh"
. "$here/files.sh"
. "$here/units.sh"
. "$here/node.sh"
. "$here/profile.sh"
. "$here/reclaim.sh"
. "$here/meminfo.sh"
. "$here/memory.sh"
machine=$(recorded machine) has_owner=$(recorded owner) cleaned_by=$(recorded clean-up)

# Seconds between two checks, before and after the Node has registered.
JOIN_INTERVAL=2 INTERVAL=10
# Seconds for which the clean-up is left to k0smotron, and in which a request can be stored.
GONE_DELAY=20
# Seconds until a kubelet with a credential must have registered, and until k0s must be installed.
# The latter is the hour that the controller gives a join. No pod runs during it.
REGISTER_LIMIT=600 INSTALL_LIMIT=3600
# Seconds for which the API server may reject the kubelet's credential, and have a certificate that
# the kubelet does not trust. The latter is also what a captive portal looks like.
REJECTED_LIMIT=300 UNTRUSTED_LIMIT=3600
# Seconds for which a host with an owner may be awake without an answer.
SILENCE_LIMIT=43200

# listen PIPE FUNCTION calls a function for each line that the agent writes into a named pipe. It has
# a process of its own, because watch can wait for the API server for a long time.
listen() {
  if [ -p "$record/$1" ] || mkfifo -m 600 "$record/$1"; then
    while IFS= read -r line; do
      "$2" "$line"
    done <>"$record/$1" &
    listeners="$listeners $!"
  fi
}

# stop_listening also reaps the processes. On cgroup v1, systemd may otherwise wait 90 s for them.
# shellcheck disable=SC2086 # one argument for each process
stop_listening() {
  kill $listeners
  wait $listeners
} 2>/dev/null

start_listening() {
  listeners=''
  trap stop_listening EXIT
  listen reclaim on_reclaim
  listen node-deleted on_deleted
  if [ -n "$(recorded agent)" ]; then
    sh "$0" stand-in "$root" &
    listeners="$listeners $!"
  fi
  if can_watch_memory; then
    watch_memory &
    listeners="$listeners $!"
  fi
}

# has_vanished reports whether the API server has not answered for too long. It adds up the time on the
# disk, across boots. A longer step than a minute is a jump of the clock, as after a suspend.
has_vanished() {
  before=${now-} now=$(date +%s)
  if [ "$node" != unknown ] && [ "$node" != untrusted ]; then
    clear_mark silence
    return 1
  fi
  echo $((now - ${before:-$now})) >>"$record/silence"
  awk -v limit=$SILENCE_LIMIT '$1 > 0 && $1 <= 60 { sum += $1 } END { exit sum < limit }' "$record/silence"
}

# is_stub DIRECTORY reports whether a directory is the empty one that a Btrfs snapshot has in place of
# a subvolume. That has the inode number 2. The stat of BusyBox knows Btrfs only by its magic number.
is_stub() { [ "$(stat -f -c %t "$1/")" = 9123683e ] && [ "$(stat -c %i "$1/")" = 2 ]; } 2>/dev/null

# is_rolled_back reports whether the host has booted a snapshot from a loan. That has the units and the
# record, but lacks the kubelet's credential, without which the guard cannot ask for the Node.
is_rolled_back() {
  while IFS= read -r path; do
    if is_stub "$root$path"; then
      return 0
    fi
  done <<LIST
$(recorded nested)
LIST
  return 1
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
    give_back "a listed program runs, and the agent cannot report it: $reason" "$reason"
    leave "its loan has ended"
  fi
}

# watch counts its own pauses instead of reading the clock, which jumps when the host wakes up.
watch() {
  if [ -e "$record/leaving" ]; then
    leave "its clean-up is not complete"
  elif is_rolled_back; then
    leave "it was rolled back to a snapshot without the data of k0s"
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
# it again, and after a rollback. At the first start, it also fails if the owner has objected since the
# join began.
before_k0s() {
  node=unknown
  if [ -s "$record/node" ]; then
    observe
  fi
  if [ "$node" = missing ] || [ "$node" = replaced ] || is_rolled_back; then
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
elif [ "$1" = request ]; then
  request_reclaim "$3"
else
  before_k0s
fi
