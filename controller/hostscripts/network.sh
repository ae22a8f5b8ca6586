# shellcheck shell=sh disable=SC2154
# Functions that record and restore what the kubelet, kube-proxy, kube-router and Calico change in
# the kernel: settings, links and routes, and with the included files also firewall rules.
# shellcheck source-path=SCRIPTDIR
. "$here/rules.sh"
. "$here/docker.sh"
. "$here/savedrules.sh"
. "$here/savedtables.sh"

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
# bridge and has not turned forwarding off since. The kernel removes the interfaces of pods together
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

# restore_network leaves IPv4 forwarding on if the owner has a new bridge: Docker, Podman or libvirt, if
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
  if $new_bridge; then
    restore_for_new_bridges
  else
    restore_forwarding $ROUTER_SETTINGS
  fi
}
