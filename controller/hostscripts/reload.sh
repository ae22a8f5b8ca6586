# shellcheck shell=sh disable=SC2154
# The functions of protect.sh that bring the cluster's rules back after the owner has reloaded the firewall.
#
# kube-router adds its NAT rule only at its start, and its rules for NetworkPolicies every five minutes, so
# it has to restart. Its successor needs the rules of kube-proxy to reach the API server. kube-proxy keeps
# an empty chain, the canary, in three tables, and writes its rules again if the one in "mangle" is gone.

PROXY_CANARY=KUBE-PROXY-CANARY
BGP_PORT=179

# has_proxy_rules PROGRAM reports whether "nat" and "filter" still have their canaries. iptables -F keeps
# all chains, so it also fails if a chain that always has a rule is empty.
has_proxy_rules() {
  bundled "$1" --wait -t nat -S $PROXY_CANARY || return
  bundled "$1" --wait -t filter -S $PROXY_CANARY || return
  [ "$(bundled "$1" --wait -t nat -S KUBE-MARK-MASQ)" != '-N KUBE-MARK-MASQ' ]
} >/dev/null 2>&1

# has_lost_policies reports once that the jump to the NetworkPolicies is gone, if an earlier round has seen it.
has_lost_policies() {
  chain=$(bundled iptables --wait -S FORWARD 2>/dev/null) || return
  if printf '%s\n' "$chain" | grep -q KUBE-ROUTER-FORWARD; then
    touch "$record/policies"
    return 1
  fi
  rm "$record/policies" 2>/dev/null
}

# has_lost_masquerading does the same for the rule by which pods reach the LAN. A second reload can delete
# the rule of the successor before a round has seen it. kube-router adds it before it listens for BGP, so
# that loss is reported too, but only once: the successor may be configured without the rule.
has_lost_masquerading() {
  has_started=false
  if is_listening $BGP_PORT; then
    has_started=true
  fi
  chain=$(bundled iptables --wait -t nat -S POSTROUTING 2>/dev/null) || return
  if printf '%s\n' "$chain" | grep -q kube-router-pod-subnets; then
    touch "$record/masquerading"
    return 1
  fi
  if [ -e "$record/masquerading" ]; then
    mv "$record/masquerading" "$record/masquerading-due"
  elif $has_started; then
    rm "$record/masquerading-due" 2>/dev/null
  else
    return 1
  fi
}

# kube_routers_in CGROUP prints the PIDs of kube-router.
kube_routers_in() {
  find "$1" -name cgroup.procs -exec cat {} + | while read -r pid; do
    if grep -qsx kube-router "$root/proc/$pid/comm"; then
      echo "$pid"
    fi
  done
} 2>/dev/null

# end_kube_router kills that of the lent cluster, which the kubelet then starts again.
end_kube_router() {
  read_unit || return
  for pid in $(each_pod_cgroup kube_routers_in | sort -u); do
    if kill -9 "$pid" 2>/dev/null; then
      echo "Restarting kube-router, because its firewall rules are gone"
    fi
  done
}

# keep_cluster_rules assumes that kube-proxy has lost rules too whenever kube-router has.
keep_cluster_rules() {
  lost=false
  if has_lost_masquerading; then
    lost=true
  fi
  if has_lost_policies; then
    lost=true
  fi
  for program in iptables ip6tables; do
    if $lost || ! has_proxy_rules $program; then
      bundled $program --wait -t mangle -X $PROXY_CANARY 2>/dev/null
    fi
  done
  if $lost; then
    end_kube_router
  fi
}
