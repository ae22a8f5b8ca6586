# shellcheck shell=sh disable=SC2154,SC2034,SC2030,SC2031
# The functions of guard.sh that end the pods for the owner: on a signal of the agent, or in its place.

# The exit statuses of the agent's check and of join.sh while a listed program runs.
AGENT_MATCHES=3 PROGRAM_RUNS=75
# The common beginning of the three annotations of a request.
REQUEST=5spot.finos.org/reclaim

# kill_cluster CAUSE kills the pods, and keeps k0s from starting again. It fails if the loan is ending
# already. It deletes nothing: until the host is cleaned, a request can still be stored.
kill_cluster() {
  if [ -e "$record/leaving" ] || ! is_installed; then
    return 1
  fi
  kill_kubelet
  kill_runtime
  each_pod_cgroup kill_cgroup cpu
  printf 'Ending the pods, because %s\n' "$1"
  touch "$record/leaving"
  end_idle
  return 0
}

# stop_cluster stops k0s, unless a clean-up has done that meanwhile.
stop_cluster() (
  lock_record
  if has_record; then
    stop_k0s
  fi
)

# end_pods CAUSE is for a request that the agent has made.
end_pods() (
  kill_cluster "$1" || return 0
  stop_cluster
) </dev/null

# give_back CAUSE REASON ends the loan for the owner, and requests a reclaim. Without the request, the
# controller would take the host for broken, and lend it again without a hold.
give_back() (
  kill_cluster "$1" || return 0
  stop_cluster &
  limit "$GONE_DELAY" sh "$here/guard.sh" request "$root" "$2"
  wait
) </dev/null

has_request() {
  case $answer in *"\"$REQUEST-requested\":\"true\""*) return 0 ;; esac
  return 1
}

# annotate_node REASON TIME fails if the Node has changed since the last answer, because another
# request may have arrived.
annotate_node() {
  version=$(printf '%s\n' "$answer" | grep -o '"resourceVersion":"[0-9]*"' | head -n 1 | tr -cd 0-9)
  kubectl annotate --overwrite node "$name" \
    "$REQUEST-requested=true" "$REQUEST-reason=$1" "$REQUEST-requested-at=$2" --resource-version="$version"
}

# try_request REASON TIME succeeds once the Node has a request, or is no longer this host's.
try_request() {
  observe
  case $node in
    present) has_request || annotate_node "$1" "$2" ;;
    missing | replaced | uninstalled) return 0 ;;
    *) return 1 ;;
  esac
}

# request_reclaim REASON tries until give_back ends it.
request_reclaim() {
  requested_at=$(date -u +%Y-%m-%dT%H:%M:%SZ)
  until try_request "$1" "$requested_at"; do
    system sleep 2 || return
  done
}

# on_reclaim REASON handles a request that is still open after five seconds.
on_reclaim() { end_pods "the controller has not acted on a request: $1"; }

# on_deleted UID ignores the Node of an earlier join, whose deletion an agent can report late.
on_deleted() {
  if read -r uid <"$record/node" && [ "$uid" = "$1" ]; then
    end_pods "the Node was deleted after a request"
  fi
}

agent_is_expected() { [ -e "$record/agent-expected" ]; }

# agent_has_failed reports whether the agent should run, but does not.
agent_has_failed() {
  if system systemctl --quiet is-active 5spot-reclaim-agent; then
    return 1
  fi
  agent_is_expected || system systemctl --quiet is-enabled 5spot-reclaim-agent
}

agent_cannot_request() { [ "$node" = rejected ] || [ "$node" = untrusted ] || agent_has_failed; }

# matched_entry REPORT prints the entry of the first match in the output of the agent's check.
matched_entry() { printf '%s\n' "$1" | sed -n 's/^match: .* by match_[a-z_]* "\(.*\)"$/\1/p' | head -n 1; }

# owner_is_unheard reports whether a listed program runs while the agent cannot request the removal,
# because it has failed or its credential does not work. If the agent's program gives no answer either,
# join.sh checks the list of the join. It sets reason, and patience to the number of seconds that the
# agent has to recover.
owner_is_unheard() {
  agent=$root/usr/local/bin/5spot-reclaim-agent patience=$GONE_DELAY
  if [ ! -x "$agent" ] && ! agent_is_expected; then
    return 1
  fi
  agent_cannot_request || return 1
  report=$(limit 20 "$agent" check 2>/dev/null)
  status=$?
  if [ $status = $AGENT_MATCHES ]; then
    reason="process-match: $(matched_entry "$report")"
    return 0
  elif [ $status = 0 ] && [ -n "$report" ]; then # an empty file also exits with 0
    return 1
  elif ! agent_is_expected || [ "$node" = leaving ]; then
    return 1
  fi
  patience=$INTERVAL
  reason=$(sh "$here/join.sh" "$root" check-owner ignore-keep 2>/dev/null)
  status=$?
  [ $status = $PROGRAM_RUNS ]
}

# systemd_shows_armed_agent is for an agent that has armed since the last answer of the API server.
systemd_shows_armed_agent() {
  system systemctl show --property=StatusText 5spot-reclaim-agent | grep -qE '^StatusText=(armed|request)'
}

# owner_objects sets reason if the owner wants the machine and no agent acts on that.
owner_objects() {
  if ! is_installed || ! has_credential; then
    return 1
  fi
  reason=$(sh "$here/join.sh" "$root" check-owner 2>/dev/null)
  if [ -z "$reason" ]; then
    return 1
  fi
  if systemd_shows_armed_agent; then
    set_mark armed
  fi
  observe
  if [ -e "$record/armed" ]; then
    return 1
  fi
  case $node in
    replaced) return 1 ;;
    missing) [ -s "$record/node" ] ;; # before the Node has registered, no pod runs
    *) return 0 ;;
  esac
}

needs_stand_in() { [ -d "$record" ] && [ ! -e "$record/armed" ] && [ ! -e "$record/leaving" ]; }

# stand_in does the work of an agent that has never armed.
stand_in() {
  REQUEST_LIMIT=1
  until owner_objects; do
    system sleep 1 || return 0
    needs_stand_in || return 0
  done
  give_back "the owner needs the machine, and no agent has armed: $reason" "$reason"
}
