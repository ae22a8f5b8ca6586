# shellcheck shell=sh disable=SC2154
# Functions that record and restore what the kubelet, kube-proxy, kube-router and Calico change in
# the kernel. They remove objects by name and never load a saved rule set, which would undo what the
# owner has changed since the join.
# shellcheck source-path=SCRIPTDIR
. "$here/docker.sh"
. "$here/savedrules.sh"

# The settings that k0s and the kubelet make. One is restored only while it has this value.
KERNEL_SETTINGS='vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000'
# The same for the network. The kernel changes accept_redirects together with forwarding, and
# protect.sh turns off MPTCP.
NETWORK_SETTINGS='net/ipv4/conf/all/route_localnet=1 net/netfilter/nf_conntrack_tcp_timeout_established=86400
  net/netfilter/nf_conntrack_tcp_timeout_close_wait=3600 net/mptcp/enabled=0'
IPV6_ROUTER_SETTINGS='net/ipv6/conf/all/forwarding=1 net/ipv6/conf/default/forwarding=1'
ROUTER_SETTINGS="net/ipv4/conf/all/forwarding=1 net/ipv4/conf/default/forwarding=1 net/ipv4/conf/all/accept_redirects=1
  $IPV6_ROUTER_SETTINGS"
BRIDGE_SETTINGS='net/bridge/bridge-nf-call-iptables=1 net/bridge/bridge-nf-call-ip6tables=1'

# The comments of the rules of forwarding.sh. The second is that of kube-router, word for word.
RETURN_COMMENT='5spot: leave it to the policy'
ROUTER_COMMENT='allow outbound node port traffic on node interface with which node ip is associated'
BRIDGED_COMMENT='5spot: frames of a bridged uplink'
PAIRS="$RETURN_COMMENT|$ROUTER_COMMENT"

# The chains of the kubelet, kube-proxy, kube-router and Calico. Other names with KUBE- can be the owner's.
KUBE_CHAINS='SERVICES|EXTERNAL-SERVICES|NODEPORTS|NODE-PORT|LOAD-BALANCER|FORWARD|POSTROUTING|MARK-MASQ|MARK-DROP'
KUBE_CHAINS="$KUBE_CHAINS|FIREWALL|SOURCE-RANGES-FIREWALL|KUBELET-CANARY|IPTABLES-HINT"
CLUSTER_CHAINS="^KUBE-($KUBE_CHAINS)\$|^KUBE-(PROXY|IPVS|SVC|SVL|SEP|EXT|FW|ROUTER|NWPLCY|POD-FW)-|^cali-"
# The comments of kube-router's rules in the built-in chains.
CLUSTER_COMMENTS="allow outbound traffic from pods|allow inbound traffic to pods|$ROUTER_COMMENT"
CLUSTER_COMMENTS="$CLUSTER_COMMENTS|rule to explicitly ACCEPT traffic that comply to network policies"

# has_own_network reports whether k0s has a network namespace, and so changes no network of the host.
has_own_network() { [ "$(recorded network)" = own ]; }

# owner_runs_kubernetes is for the state of the kernel, which a Kubernetes sets up at each start. The
# services are those of owner_has_kubernetes, whose file can be of another version.
owner_runs_kubernetes() {
  owner_has_kubernetes || return 1
  set -- kubelet k3s k3s-agent rke2-server rke2-agent snap.k8s.kubelet snap.microk8s.daemon-kubelite
  if owner_has_k0s_controller || system systemctl --quiet is-active "$@"; then
    return 0
  fi
  system systemctl show --property=SubState "$@" | grep -q =start
}

record_network() {
  ls "$root/sys/module" >"$record/modules"
  # k0s loads this module in any case, and its settings do not exist before.
  system modprobe nf_conntrack
  for setting in $KERNEL_SETTINGS $NETWORK_SETTINGS $ROUTER_SETTINGS $BRIDGE_SETTINGS; do
    grep -sH . "$root/proc/sys/${setting%=*}"
  done >"$record/settings"
  grep -lsx 1 "$root"/proc/sys/net/ipv?/conf/*/forwarding >"$record/forwarding"
  ls "$root/sys/class/net" >"$record/links"
  find "$root/proc/sys/net/ipv6/conf" -mindepth 1 -maxdepth 1 ! -name all ! -name default | sed 's|.*/||' >"$record/ipv6-links"
  list_nftables >"$record/nftables" || rm "$record/nftables"
  docker_policies >"$record/docker-drops"
  system ip route show >"$record/routes" || rm "$record/routes"
  for version in 4 6; do
    system ip -$version rule show >"$record/rules$version" || rm "$record/rules$version"
  done
} 2>/dev/null

# was_on SETTING reports whether a setting was 1 before the join.
was_on() { grep -qxF "$root/proc/sys/$1:1" "$record/settings"; }

was_off() { grep -qxF "$root/proc/sys/$1:0" "$record/settings"; }

# is_listening PORT reports whether a program listens on a TCP port.
is_listening() { grep -qsE ":$(printf %04X "$1") 0+:0000 0A " "$root/proc/net/tcp" "$root/proc/net/tcp6"; }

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

# bridge_rule PROGRAM ACTION checks, appends or deletes the rule that lets frames cross the owner's
# bridges. k0s makes iptables see them, and the policy of Docker or ufw would drop them.
bridge_rule() {
  system "$1" --wait "$2" FORWARD ! -i kube-bridge -m physdev --physdev-is-bridged -m comment --comment 5spot -j ACCEPT
}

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
      *'"5spot: '*) replacement "$found" '' | bundled ${2:+"$2"} $family-restore --wait --noflush ;;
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
  remove_forward_rules "$PAIRS|$BRIDGED_COMMENT"
  bridge_rule iptables -D
  bridge_rule ip6tables -D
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

# new_sysctl_files prints those that the owner has written since the join. The user's files are the cluster's.
new_sysctl_files() {
  find "$root/etc/sysctl.conf" "$root/etc/sysctl.d" -type f -newer "$record/settings" | while IFS= read -r file; do
    if ! recorded file | grep -qxF "${file#"$root"}"; then
      printf '%s\n' "$file"
    fi
  done
} 2>/dev/null

# configured_settings prints the settings in those files, in the form of the lists above. ip_forward is
# another name for the forwarding of all interfaces, which also sets the default.
configured_settings() {
  new_sysctl_files | while IFS= read -r file; do
    sed 's/[#;].*//; s/[[:space:]]//g; s/^-//; s|[.]|/|g; s|/ip_forward=|/conf/all/forwarding=|' "$file"
    echo
  done | sed 'p; s|/all/forwarding=|/default/forwarding=|'
}

# restore_settings SETTING... skips settings for which the owner has configured that value since the join.
restore_settings() {
  configured=$(configured_settings)
  for setting; do
    if printf '%s\n' "$configured" | grep -qxF "$setting"; then
      continue
    fi
    file=$root/proc/sys/${setting%=*}
    before=$(sed -n "s|^$file:||p" "$record/settings")
    if [ -n "$before" ] && [ "$before" != "${setting#*=}" ]; then
      replace_setting "$file" "${setting#*=}" "$before"
    fi
  done
}

# replace_setting FILE OLD NEW changes a setting only if it has the old value.
replace_setting() {
  if grep -qsx "$2" "$1"; then
    echo "$3" >"$1"
  fi
}

# remove_links removes the cluster's network interfaces, and sets new_bridge if the owner has a new
# bridge for which he has not turned forwarding off. The kernel removes the interfaces of pods together
# with their namespaces.
remove_links() {
  new_bridge=false
  for link in "$root"/sys/class/net/*; do
    if ! is_new links "${link##*/}"; then
      continue
    fi
    case ${link##*/}:$(cat "$link/type" 2>/dev/null) in # 768 and 769 are IP-in-IP tunnels
      kube-bridge:* | kube-dummy-if:* | kube-ipvs0:* | *.calico:* | tun-???????????:76[89]) system ip link delete "${link##*/}" ;;
      *)
        if [ -d "$link/bridge" ] && ! grep -qsxF "${link##*/}" "$record/cut-off"; then
          new_bridge=true
        fi
        ;;
    esac
  done
}

# remove_routes removes the new routes and routing rules of kube-router and Calico.
# shellcheck disable=SC2086 # the words of a route or rule
remove_routes() {
  system ip route show | grep -E ' proto (17|mrouted|80)( |$)' | while IFS= read -r route; do
    if is_new routes "$route"; then
      system ip route delete $route
    fi
  done
  for version in 4 6; do
    system ip -$version rule show 2>/dev/null | grep -E ' lookup (77|kube-router) *$' | while IFS= read -r rule; do
      if is_new rules$version "$rule"; then
        system ip -$version rule delete priority "${rule%%:*}" ${rule#*:}
      fi
    done
  done
}

# restore_forwarding SETTING... also restores the settings of each interface that depend on these.
restore_forwarding() {
  restore_settings "$@"
  # The kernel turns accept_redirects on when forwarding goes off.
  if configured_settings | grep -qx net/ipv4/conf/all/accept_redirects=0; then
    replace_setting "$root/proc/sys/net/ipv4/conf/all/accept_redirects" 1 0
  fi
  # The setting for all interfaces has overwritten that of each.
  grep -v /all/ "$record/forwarding" | while IFS= read -r file; do
    replace_setting "$file" 0 1
  done
  grep -s . "$record/advertisements" | while IFS= read -r file; do
    replace_setting "$file" 2 1
  done
}

# restore_bridge_filter SETTING... leaves the filter on for a Docker network with icc=false. It uses rmmod,
# because modprobe -r would also unload the module bridge, which deletes the bridges of the owner.
restore_bridge_filter() {
  if system iptables --wait -S 2>/dev/null | has_icc_rule; then
    return
  fi
  restore_settings "$@"
  if is_new modules br_netfilter; then
    system rmmod br_netfilter 2>/dev/null
  fi
}

# restore_network leaves forwarding on if the owner has a new bridge: Docker, Podman or libvirt, if
# started after the join, relies on it.
# shellcheck disable=SC2086 # lists of settings
restore_network() {
  stop_protection
  if owner_runs_kubernetes; then
    return
  fi
  restore_settings $KERNEL_SETTINGS
  if has_own_network; then
    restore_bridge_filter
    return
  fi
  restore_settings $NETWORK_SETTINGS
  remove_routes
  remove_links
  restore_bridge_filter $BRIDGE_SETTINGS
  if ! $new_bridge; then
    restore_forwarding $ROUTER_SETTINGS
  elif has_new_docker_bridge; then
    restore_for_docker
  fi
}
