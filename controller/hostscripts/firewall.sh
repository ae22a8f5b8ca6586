# shellcheck shell=sh disable=SC2154
# The functions of join.sh that examine the firewall of the owner. They do not change it.
#
# kube-router uses iptables on the table "filter", and iptables cannot express some rules that nft has
# written, such as those with sets. Such a rule can make any version of kube-router exit at its start.
# Versions before 2.12.1 also rewrite the table, and silently drop parts of rules. So the join saves and
# restores a copy of the table in a scratch network namespace, and compares how nft lists the two.

# without_spelling removes from a listing of nft what iptables changes without an effect on packets:
# comments, counters, and synonyms, which also differ between its versions. It moves the protocol to
# the front, and first marks a rate limit for which that would matter.
#
# Without this, a rule that survives the restore would look changed, and the host would refuse. For
# example, these two become the same line:
#   iif "lo" ip protocol tcp tcp dport 22 accept comment "ssh"
#   iifname "lo" tcp dport 22 counter accept
# But "limit rate 3/minute tcp dport 22" has to differ from "meta l4proto tcp limit rate 3/minute tcp
# dport 22", because the first limit also counts the packets of other protocols.
without_spelling() {
  sed -E 's/[[:space:]]+/ /g; s/$/ /
    s/ comment "[^"]*" $/ /; s/ xt match "?comment"? / /g
    / comment "/s/^(([^"]*"[^"]*")*[^"]*) comment "[^"]*" /\1 /
    s/ counter( packets [0-9]+ bytes [0-9]+)? / /g
    s/ ip protocol / meta l4proto /g
    s/ ([io]if) ((!= )?"lo")/ \1name \2/g
    s/ l4proto 6 / l4proto tcp /; s/ l4proto 17 / l4proto udp /
    /(l4proto|[sd]port|flags) .* limit /!s/ limit / limit of-all-protocols /
    / tcp ([sd]port|flags) /{ s/ meta l4proto tcp / /; s/^/ meta l4proto tcp/; }
    / udp [sd]port /{ s/ meta l4proto udp / /; s/^/ meta l4proto udp/; }
    s/(( snaplen [0-9]+| queue-threshold [0-9]+)+)( group [0-9]+)/\3\1/
    s/ priority 0;/ priority filter;/'
}

# without_safe_matches removes the matches that --sport, --dport, --tcp-flags and --mark can express.
# The iptables of kube-router keeps them, but the copy cannot show that: iptables 1.8.7 stores them in
# another form than later versions, and omits the later form when it saves.
#
# iptables merges the ports and flags of a rule into one match. So a second match on the same port
# stays in the listing, as do matches on both sides of a rate limit or after a log. So do an empty range
# and an empty mask of flags, which never match until iptables drops them.
#
# For example, "tcp dport 22 accept" becomes "accept", and "tcp dport > 1023 tcp dport != 8080 accept"
# becomes "tcp dport != 8080 accept". A line of sed that ends in "b" keeps the remaining matches.
without_safe_matches() {
  ports='([!<]= |> )?[0-9]+(-[0-9]+)?' hex='0x[0-9a-f]+' flag='(fin|syn|rst|psh|ack|urg)'
  mask="[(]?$flag((,| ?[|] ?)$flag)*[)]?"
  flags="($mask|0x0)"
  sed -E "/ log .* mark (&|and|!=|0x)/b
    s# (meta )?mark ((&|and) $hex )?([!=]= )?$hex(/[0-9]+)?##g
    /(tcp|udp) ([sd]port|flags) .* limit .* (tcp|udp) ([sd]port|flags) /b
    / log .* (tcp|udp) ([sd]port|flags) /b
    /port > 65535 /b
    s# (tcp|udp) sport $ports # #
    s# (tcp|udp) dport $ports # #
    s# tcp flags (& $mask [!=]= $flags|(!= )?$flags / $mask|(! )?$mask) # #"
}

# comparable turns a listing of nft into sorted lines, each with a rule, its chain and its position.
# iptables reorders the simple matches at the start of a rule, so those are sorted. An empty chain that
# accepts has no effect, unless it takes a name that iptables needs for another hook or priority.
comparable() {
  without_spelling | without_safe_matches | awk '
    function has_effect(  usual) {
      usual = "type filter hook " tolower(name) " priority filter; policy accept; "
      return (name ~ /^(INPUT|FORWARD|OUTPUT)$/) ? hook != usual : hook !~ /policy accept; $/
    }
    { sub(/^ +/, "") }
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
    }' | sort -u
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

# fault_of STATUS PROGRAM prints why a program of the host cannot be used, and what to do.
fault_of() {
  if [ "$1" = 127 ]; then
    echo "the program $2 is missing; install it"
  else
    echo "the program $2 fails with status $1; repair or upgrade it"
  fi
}

# fails PROGRAM ARGUMENT... reports whether a program fails, and prints its fault if so.
fails() {
  system "$@" >/dev/null
  status=$?
  if [ $status = 0 ]; then
    return 1
  fi
  fault_of $status "${1%%-*}"
}

# is_too_new reports whether the table has a port range or an NFLOG target of a newer iptables, for
# which an old one rejects the whole table.
is_too_new() {
  has_old_iptables || return 1
  system "$iptables-save" -t filter | grep -q '^# Table .* is incompatible' || return 1
  printf '%s\n' "$listing" | grep -qE '[sd]port (!= )?[0-9]+-[0-9]+| log .*group [0-9]'
}

# obstacle_to_copy prints why restored_copy cannot work on this host, or nothing.
obstacle_to_copy() {
  if fails "$iptables-save" --version || fails unshare --net true; then
    return
  elif is_too_new; then
    echo "its iptables is older than 1.8.9 and cannot read a port range or NFLOG rule that a newer iptables or nft has written; upgrade iptables, or write that rule with the host's iptables"
  elif system "$iptables-save" -t filter | grep -qE -e '-m set |-j SET '; then
    fails ipset list -name
  fi
}

# list_filter FAMILY lists the table, if there is one. It returns the status of nft.
list_filter() {
  tables=$(system nft list tables) || return
  if printf '%s\n' "$tables" | grep -qx "table $1 filter"; then
    system nft --stateless list table "$1" filter
  fi
}

# has_misread_match FAMILY reports whether the table has a match that the iptables of kube-router
# misreads, and that only the bytecode shows. nft omits "ip6 nexthdr" before a port, which becomes a hop
# limit. nft 0.9.8 stores a mark with a prefix length without a mask, which becomes the mark 0. The
# bytecode precedes the listing, and can include other tables.
#
# The bytecode of each rule begins with a line such as "ip6 filter INPUT 4", where 4 is its handle.
# "ip6 nexthdr" loads byte 6 of the header: [ payload load 1b @ network header + 6 => reg 1 ].
# A mark lacks its mask if [ cmp ... ] directly follows [ meta load mark => reg 1 ]. That is only wrong
# if the listing has a prefix length for the same handle: "meta mark 0x00000100/24 accept # handle 4".
has_misread_match() {
  bytecode=$(system nft --debug=netlink --handle list table "$1" filter) || return 0
  ! printf '%s\n' "$bytecode" | awk -v family="$1" '
    /^[a-z]/ { in_filter = ($1 == family && $2 == "filter"); handle = $4 }
    in_filter && family == "ip6" && /payload load .* network header [+] 6 / { exit 1 }
    in_filter && $2 == "cmp" && previous ~ /meta load mark / { lacks_mask[handle] }
    /meta mark (!= )?0x[0-9a-f]+\// && ($NF in lacks_mask) { exit 1 }
    { previous = $0 }'
}

# survives_restore FAMILY reports whether the table is known to stay as it is. If it has rules and
# cannot be tested, obstacle is the reason.
survives_restore() {
  iptables=$(iptables_for "$1") obstacle=''
  listing=$(list_filter "$1")
  status=$?
  if [ $status != 0 ]; then
    obstacle=$(fault_of $status nft)
    ! system "$iptables-save" -t filter 2>&1 | grep -qE '^-A |incompatible|Parsing nftables rule'
    return
  fi
  before=$(printf '%s\n' "$listing" | comparable)
  if [ -z "$before" ]; then
    return 0
  fi
  obstacle=$(obstacle_to_copy)
  if [ -n "$obstacle" ] || has_misread_match "$1"; then
    return 1
  fi
  saved=$(system "$iptables-save" -t filter) || return 1
  [ "$(printf '%s\n' "$saved" | restored_copy "$1" | comparable)" = "$before" ]
} 2>/dev/null </dev/null

# would_hide_ports FAMILY reports whether the table has ports, TCP flags or marks that a save with the
# host's iptables would lose during a loan. That iptables lists no rule of the table once kube-router
# has added the NFLOG rule of a pod. Before 2.12.1, kube-router also stores the owner's matches in a
# newer form, which that iptables omits.
would_hide_ports() {
  system iptables --version | grep -q ' v1\.8\.[0-7] (nf_tables)' || return 1
  system "${1}tables-save" -t filter | grep -qE ' -m (tcp|udp|mark) (! )?--'
} 2>/dev/null </dev/null

# check_firewall refuses if kube-router could fail on the firewall, change it, or spoil a save of it.
check_firewall() {
  otherwise="or set spec.hostNetworking to Dedicated (docs/start/workstation.md#nftables-rules)"
  for family in ip ip6; do
    if skips "$family-filter"; then
      continue
    elif [ -n "$(values owner)" ] && ! skips saved-rules && would_hide_ports $family; then
      refuse "$FIREWALL_UNLISTED" "during a loan with any version of kube-router, its ${family}tables could not list the firewall rules correctly, and saving them would lose rules or open all ports; if they are never saved, annotate the ScheduledMachine with 5spot.finos.org/firewall-saved=never; otherwise upgrade iptables to 1.8.8 or later, $otherwise"
    elif survives_restore $family; then
      continue
    elif [ -n "$obstacle" ]; then
      refuse "$FIREWALL_UNTESTED" "it cannot test whether kube-router can work with the nftables table \"$family filter\", because $obstacle, $otherwise"
    elif has_old_iptables; then
      otherwise="upgrade iptables if a newer version has written them, $otherwise"
    fi
    refuse "$FIREWALL_AT_RISK" "kube-router, whatever its version, could fail to start or damage the firewall, because $iptables cannot save and restore the nftables table \"$family filter\"; move the affected rules to another table if nft has written them, $otherwise"
  done
}
