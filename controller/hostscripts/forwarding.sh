# shellcheck shell=sh disable=SC2154
# The functions of protect.sh that keep kube-router from overriding the owner's chain FORWARD.
#
# kube-router accepts all that is forwarded to the interface with the Node's address. It inserts that
# rule first, unless the chain has it already. So the chain ends with a pair of rules: a RETURN, which
# leaves the packet to the policy, and then kube-router's rule, which no packet reaches. The traffic of
# pods and Services does not need it, because kube-router and kube-proxy have other rules for that.
#
# All changes use the iptables of k0s once it exists, which can read what kube-router has written.

# pair_for LINK prints the two rules as iptables lists them.
pair_for() {
  printf '%s\n' "-A FORWARD -o $1 -m comment --comment \"$RETURN_COMMENT\" -j RETURN"
  printf '%s\n' "-A FORWARD -o $1 -m comment --comment \"$ROUTER_COMMENT\" -j ACCEPT"
}

# guarded_links FAMILY CHAIN prints the interfaces that need a pair: those that probably have the Node's
# address, and those that kube-router has chosen. It remembers them for a reboot or a flush of the chain.
guarded_links() {
  known=$record/$1-guarded
  links=$(
    {
      cat "$known" 2>/dev/null
      printf '%s\n' "$2" | grep -F "$ROUTER_COMMENT" | cut -d ' ' -f 4
      if ! recorded skip-check | grep -qx "$1-filter"; then
        routed_links
      fi
    } | grep -x '[A-Za-z0-9_.-][A-Za-z0-9_.-]*' | sort -u
  )
  if [ "$links" != "$(cat "$known" 2>/dev/null)" ]; then
    printf '%s\n' "$links" >"$known"
  fi
  printf '%s\n' "$links"
}

# keep_pairs_last PROGRAM CHAIN LINKS moves the pairs behind all that the owner has appended. It uses one
# transaction, so that kube-router never misses its rule.
keep_pairs_last() {
  wanted=$(
    for link in $3; do
      pair_for "$link"
    done
  )
  found=$(printf '%s\n' "$2" | grep -E "$PAIRS")
  last=$(printf '%s\n' "$2" | tail -n "$(printf '%s\n' "$wanted" | grep -c .)")
  if [ "$found" = "$wanted" ] && [ "$last" = "$wanted" ]; then
    return 0
  fi
  replacement "$found" "$wanted" | bundled "$1-restore" --wait --noflush
}

# keep_bridged_uplink PROGRAM LINK lets frames pass to and from the VMs on an uplink that is a bridge.
# The firewall sees them only because of k0s, and bridge_rule is of no use behind a final REJECT.
keep_bridged_uplink() {
  tables=$1
  set -- FORWARD -o "$2" -m physdev --physdev-is-bridged -m comment --comment "$BRIDGED_COMMENT" -j ACCEPT
  if ! bundled "$tables" --wait -C "$@" 2>/dev/null; then
    bundled "$tables" --wait -I "$@"
  fi
}

# leave_other_back_end removes the rules that the host's iptables has added before the first start of
# k0s, if k0s has chosen the other back end. No rule of kube-router is there.
leave_other_back_end() {
  case $(readlink "$data_dir/bin/iptables") in
    xtables-nft-multi) remove_from_back_end "$FORWARD_RULES" xtables-legacy-multi ;;
    xtables-legacy-multi) remove_from_back_end "$FORWARD_RULES" xtables-nft-multi ;;
  esac
}

# keep_forwarding skips a chain that the host's iptables cannot read, until k0s has brought its own.
keep_forwarding() {
  leave_other_back_end
  for family in ip ip6; do
    chain=$(bundled ${family}tables --wait -S FORWARD 2>/dev/null) || continue
    guarded=$(guarded_links $family "$chain")
    keep_pairs_last ${family}tables "$chain" "$guarded"
    if was_on net/bridge/bridge-nf-call-${family}tables; then
      continue
    fi
    for link in $guarded; do
      keep_bridged_uplink ${family}tables "$link"
    done
  done
}
