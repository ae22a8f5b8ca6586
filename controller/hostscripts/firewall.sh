# shellcheck shell=sh disable=SC2154
# The functions of join.sh that examine the firewall of the owner. They do not change it.
#
# kube-router replaces the table "filter" with the output of iptables-save, which silently leaves out
# parts of rules that nft has written, such as sets. So the join does the same to a copy of the table
# in a scratch network namespace, and compares how nft lists the two.

# without_spelling removes from a listing of nft what iptables changes without an effect on packets:
# comments, counters, and synonyms, which also differ between its versions.
without_spelling() {
  sed -E 's/[[:space:]]+/ /g; s/$/ /
    s/ comment "[^"]*" $/ /; s/ xt match "?comment"? / /g
    s/ counter( packets [0-9]+ bytes [0-9]+)? / /g
    s/ ip protocol / meta l4proto /
    s/ ([io]if) ((!= )?"lo")/ \1name \2/g
    / tcp [sd]port /s/ meta l4proto (tcp|6) / /
    / udp [sd]port /s/ meta l4proto (udp|17) / /
    s/ priority 0;/ priority filter;/
    s/^ +//'
}

# comparable turns a listing of nft into sorted lines, each with a rule, its chain and its position.
# iptables reorders the simple matches at the start of a rule, so those are sorted. An empty chain that
# accepts has no effect, unless it takes a name that iptables needs for another hook or priority.
comparable() {
  without_spelling | awk '
    function has_effect(  usual) {
      usual = "type filter hook " tolower(name) " priority filter; policy accept; "
      return (name ~ /^(INPUT|FORWARD|OUTPUT)$/) ? hook != usual : hook !~ /policy accept; $/
    }
    NF == 0 || $1 == "table" || $1 == "}" { next }
    $1 == "chain" || $NF == "{" { kind = $1; name = $2; hook = ""; position = 0; next }
    kind == "chain" && $1 == "type" { hook = $0; if (has_effect()) print kind, name, hook; next }
    {
      place = kind " " name " " hook (++position)
      while (match($0, /^([io]ifname|ip6? [sd]addr|meta l4proto|(tcp|udp) [sd]port) (!= )?[^ {!]+ /)) {
        print place, "if", substr($0, 1, RLENGTH)
        $0 = substr($0, RLENGTH + 1)
      }
      print place, "then", $0
    }' | sort
}

# iptables_for FAMILY prints the name of the iptables that works on nftables. The tables of the
# legacy one have no rules of nft.
iptables_for() {
  if system "${1}tables-save" --version | grep -q nf_tables; then
    echo "${1}tables"
  else
    echo "${1}tables-nft"
  fi
}

# restored_copy FAMILY restores its input in a new network namespace, and lists the result. Rules can
# only refer to IP sets that exist there.
# shellcheck disable=SC2016 # for the inner shell
restored_copy() {
  system unshare --net sh -c 'printf "%s\n" "$3" | ipset restore
    "$1-restore" -T filter && nft --stateless list table "$2" filter' \
    sh "$iptables" "$1" "$(system ipset save </dev/null | grep '^create ')"
}

# missing_for_copy prints what the host lacks for restored_copy, if anything.
missing_for_copy() {
  if ! system "$iptables-save" --version >/dev/null; then
    echo "the program iptables"
  elif ! system unshare --net true; then
    echo "a network namespace from the program unshare"
  elif system "$iptables-save" -t filter | grep -qE -e '-m set |-j SET ' && ! system ipset list -name >/dev/null; then
    echo "the program ipset"
  fi
}

# list_filter FAMILY lists the table, if there is one. It fails if nft is missing or does not work.
list_filter() {
  tables=$(system nft list tables) || return 1
  if printf '%s\n' "$tables" | grep -qx "table $1 filter"; then
    system nft --stateless list table "$1" filter
  fi
}

# survives_restore FAMILY reports whether the table is known to stay as it is. If it has rules and
# cannot be tested, missing says what the host lacks.
survives_restore() {
  iptables=$(iptables_for "$1") missing=''
  if ! listing=$(list_filter "$1"); then
    missing="the program nft"
    ! system "$iptables-save" -t filter 2>&1 | grep -qE '^-A |incompatible|Parsing nftables rule'
    return
  fi
  before=$(printf '%s\n' "$listing" | comparable)
  if [ -z "$before" ]; then
    return 0
  fi
  missing=$(missing_for_copy)
  if [ -n "$missing" ]; then
    return 1
  fi
  saved=$(system "$iptables-save" -t filter) || return 1
  [ "$(printf '%s\n' "$saved" | restored_copy "$1" | comparable)" = "$before" ]
} 2>/dev/null </dev/null

# check_firewall refuses if kube-router could change what the firewall does.
check_firewall() {
  otherwise="or set spec.hostNetworking to Dedicated (docs/start/workstation.md#nftables-rules)"
  for family in ip ip6; do
    if skips "$family-filter" || survives_restore $family; then
      continue
    elif [ -n "$missing" ]; then
      refuse "$FIREWALL_UNTESTED" "it needs $missing to test whether kube-router would change its firewall in the nftables table \"$family filter\"; provide that, $otherwise"
    fi
    refuse "$FIREWALL_AT_RISK" "kube-router would change its firewall in the nftables table \"$family filter\", which $iptables cannot save and restore; move what nft has written to another table, $otherwise"
  done
}

# report_firewalls logs what the firewall of the owner does to the cluster. Only he may open it.
report_firewalls() {
  ports="the ports of kube-router (179) and the kubelet ($(values port))"
  if system firewall-cmd --state >/dev/null; then
    say "firewalld is active. Unless it is set up as in docs/start/workstation.md, it blocks the traffic of pods, and $ports"
  fi
  if grep -qsiE "^ENABLED=.?yes" "$root/etc/ufw/ufw.conf"; then
    say "ufw is active. Unless it is set up as in docs/start/workstation.md, it blocks $ports"
  fi
  if has_old_iptables; then
    say "Do not save the firewall while this machine is lent: its iptables is older than 1.8.9, and shows rules without their ports"
  fi
} </dev/null
