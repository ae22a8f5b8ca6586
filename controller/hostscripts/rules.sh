# shellcheck shell=sh disable=SC2154
# The functions of network.sh that remove the firewall rules of the cluster and of 5-Spot. They remove
# objects by name and never load a saved rule set, which would undo what the owner has changed since the join.

# The comments of the rules of forwarding.sh. The second is that of kube-router, word for word. No comment
# may begin with a digit: Puppet would take the rule for one of its own, and misplace the owner's next one.
RETURN_COMMENT='by 5spot: leave it to the policy'
ROUTER_COMMENT='allow outbound node port traffic on node interface with which node ip is associated'
BRIDGED_COMMENT='by 5spot: frames of a bridged uplink'
# Patterns for those rules. A file that was saved with 2.0.5 or earlier has the comments without "by".
PAIRS="${RETURN_COMMENT#by }|$ROUTER_COMMENT"
FORWARD_RULES="$PAIRS|${BRIDGED_COMMENT#by }"

# The chains of the kubelet, kube-proxy, kube-router and Calico. Other names with KUBE- can be the owner's.
KUBE_CHAINS='SERVICES|EXTERNAL-SERVICES|NODEPORTS|NODE-PORT|LOAD-BALANCER|FORWARD|POSTROUTING|MARK-MASQ|MARK-DROP'
KUBE_CHAINS="$KUBE_CHAINS|FIREWALL|SOURCE-RANGES-FIREWALL|KUBELET-CANARY|IPTABLES-HINT"
CLUSTER_CHAINS="^KUBE-($KUBE_CHAINS)\$|^KUBE-(PROXY|IPVS|SVC|SVL|SEP|EXT|FW|ROUTER|NWPLCY|POD-FW)-|^cali-"
# The comments of kube-router's rules in the built-in chains.
CLUSTER_COMMENTS="allow outbound traffic from pods|allow inbound traffic to pods|$ROUTER_COMMENT"
CLUSTER_COMMENTS="$CLUSTER_COMMENTS|rule to explicitly ACCEPT traffic that comply to network policies"

# bundled_path PROGRAM prints the path of a program that k0s has brought, or of the guard's copy.
bundled_path() {
  for directory in "$data_dir/bin" "$record"; do
    if [ -x "$directory/$1" ]; then
      printf '%s\n' "$directory/$1"
      return
    fi
  done
  return 1
}

# bundled PROGRAM ARGUMENT... runs a program that k0s has brought, or else that of the host.
bundled() (
  if program=$(bundled_path "$1"); then
    shift
    limit 30 "$program" "$@"
  else
    system "$@"
  fi
)

# undo_rules turns the output of iptables-save into input for iptables-restore --noflush that removes
# the cluster's chains and its rules in other chains. Podman has chains called CNI-, too, so these are
# recognized by the IDs of the containers. The plugin portmap creates its common chains on demand.
undo_rules() {
  shared=''
  if owner_runs_kubernetes; then
    shared=1
  fi
  awk -v containers="$record/containers" -v shared="$shared" \
    -v names="$CLUSTER_CHAINS" -v comments="--comment \"(cali:|($CLUSTER_COMMENTS)\")" \
    -v had_ports="$(grep -s CNI-HOSTPORT-DNAT "$record/nftables" | head -n 1)" '
    function clusters(chain) {
      if (chain in of_pod) return 1
      if (chain ~ names) return !shared
      return chain ~ /^CNI-HOSTPORT-/ && !had_ports && !others
    }
    function emit(line) {
      if (!emitted++) print table
      print line
    }
    function commit(  i) {
      for (i = 1; i <= rules; i++) {
        if (clusters(from[i])) continue
        if (clusters(to[i]) || marked[i]) emit("-D" substr(rule[i], 3))
      }
      for (i = 1; i <= chains; i++) if (clusters(name[i])) emit("-F " name[i])
      for (i = 1; i <= chains; i++) if (clusters(name[i])) emit("-X " name[i])
      if (emitted) print "COMMIT"
    }
    BEGIN { while ((getline id <containers) > 0) known[id] }
    /^\*/ {
      table = $0
      rules = chains = others = emitted = 0
    }
    /^:/ { name[++chains] = substr($1, 2) }
    /^-A / {
      rule[++rules] = $0
      from[rules] = $2
      to[rules] = ($(NF - 1) ~ /^-[jg]$/) ? $NF : ""
      marked[rules] = !shared && (/--match-set (inet6:)?kube-router-/ || $0 ~ comments)
      id = match($0, /id: \\"/) ? substr($0, RSTART + RLENGTH, 64) : ""
      if ((id in known) && $NF ~ /^CNI-/) of_pod[$NF] = 1
      else if ($2 == "CNI-HOSTPORT-DNAT") others = 1
    }
    /^COMMIT/ { commit() }'
}

has_old_iptables() { system iptables --version 2>/dev/null | grep -q ' v1\.8\.[0-8] (nf_tables)'; }

# rewrite_filter FAMILY stores the rules again in a form that an old iptables can read. kube-router
# has written all of them with a newer one. The host would show "--dport 22 -j ACCEPT" without the
# port, and open all ports by saving and restoring that. Only the iptables of k0s may read them.
# A table that kube-router does not write was not tested at the join, and may not survive this.
rewrite_filter() {
  if recorded skip-check | grep -qx "${1%tables}-filter"; then
    return
  fi
  reader=$(bundled_path xtables-nft-multi) || return
  rules=$(limit 30 "$reader" "$1-save" -c -t filter 2>/dev/null) || return
  case $rules in
    *"# Table "*incompatible*) # the restore would delete the chains that the owner has made with nft
      system logger -t 5spot-guard "$1 shows rules without their ports: do not save them before the next boot"
      ;;
    *"] -A "*) printf '%s\n' "$rules" | system "$1-restore" -c -T filter ;;
  esac
}

# restore_firewall runs before k0s reset, which deletes the iptables programs of k0s.
restore_firewall() {
  if has_own_network; then
    return
  fi
  remove_own_rules
  for tables in xtables-nft-multi xtables-legacy-multi; do
    for family in iptables ip6tables; do
      undo=$(bundled $tables $family-save 2>/dev/null | undo_rules)
      if [ -n "$undo" ]; then
        printf '%s\n' "$undo" | bundled $tables $family-restore --wait --noflush
      fi
    done
  done
  clean_saved_rules
  if has_old_iptables; then
    rewrite_filter iptables
    rewrite_filter ip6tables
  fi
  if owner_runs_kubernetes; then
    return
  fi
  system ipset list -name | grep -E '^(inet6:)?(KUBE-|kube-router-|cali[46]0)' | while read -r name; do
    system ipset destroy "$name"
  done
  # shellcheck disable=SC2086 # the words of an object
  list_nftables | while read -r object; do
    case $object in
      "table ip"*" kube-proxy" | "table ip"*" calico") ;;
      *" filter" | *" nat" | *" mangle" | *" raw" | *PUT | *FORWARD | *ROUTING) is_unused $object || continue ;;
      *) continue ;;
    esac
    system nft delete $object
  done
}

# bridge_rule PROGRAM ACTION [COMMENT] checks, appends or deletes the rule that lets frames cross the owner's
# bridges. k0s makes iptables see them, and the policy of Docker or ufw would drop them.
bridge_rule() {
  system "$1" --wait "$2" FORWARD ! -i kube-bridge -m physdev --physdev-is-bridged -m comment --comment "${3-by-5spot}" -j ACCEPT
}

# remove_stored_bridge_rule PROGRAM deletes the one that has booted from a file saved with 2.0.5 or earlier.
remove_stored_bridge_rule() { bridge_rule "$1" -D 5spot 2>/dev/null; }

# replacement OLD NEW prints input for iptables-restore --noflush that deletes rules and appends others.
replacement() {
  echo '*filter'
  printf '%s\n' "$1" | sed -n 's/^-A /-D /p'
  printf '%s\n' "$2" | grep .
  echo COMMIT
}

# remove_from_back_end PATTERN [MULTI] removes the rules of forwarding.sh that match a pattern, with a
# program like xtables-nft-multi, or else with iptables. Without a rule of 5-Spot among them, that of
# kube-router may belong to a cluster of the owner.
remove_from_back_end() {
  for family in iptables ip6tables; do
    found=$(bundled ${2:+"$2"} $family-save | grep -E "^-A FORWARD .*($1)")
    case $found in
      *'5spot: '*) replacement "$found" '' | bundled ${2:+"$2"} $family-restore --wait --noflush ;;
    esac
  done
} 2>/dev/null

# remove_forward_rules PATTERN ends with iptables itself, because not every host has the other programs.
remove_forward_rules() {
  remove_from_back_end "$1" xtables-nft-multi
  remove_from_back_end "$1" xtables-legacy-multi
  remove_from_back_end "$1"
}

# remove_own_rules removes what protect.sh has added to the firewall.
remove_own_rules() {
  system nft delete table inet fivespot
  remove_forward_rules "$FORWARD_RULES"
  for program in iptables ip6tables; do
    bridge_rule $program -D
    remove_stored_bridge_rule $program
  done
} 2>/dev/null

# list_nftables prints the chains and then the tables for IPv4 and IPv6, as arguments for nft.
list_nftables() {
  chains=$(system nft list chains) || return 1
  printf '%s\n' "$chains" | awk '$1 == "table" { table = $2 " " $3; print $1, table } $1 == "chain" { print $1, table, $2 }' |
    grep -E '^[a-z]+ ip6? (filter|nat|mangle|raw|kube-proxy|calico)( |$)' | sort
}

# is_unused reports whether a table or chain is new and has only what iptables creates implicitly.
is_unused() {
  is_new nftables "$*" || return 1
  content=$(system nft list "$@" 2>/dev/null) || return 1
  ! printf '%s\n' "$content" | grep -qvE '^[[:space:]]*(table .*|chain (INPUT|OUTPUT|FORWARD|PREROUTING|POSTROUTING) .|type .* policy accept;|[}])?$'
}
