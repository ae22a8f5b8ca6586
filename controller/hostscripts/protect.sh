#!/bin/sh
# Keeps the cluster from changing how the host works for its owner. k0s, the kubelet and kube-router
# change settings whenever they start, and the owner can reload the firewall or connect another
# network at any time. So 5spot-protect.service runs this before k0s, and every 10 seconds beside it.
# Usage: protect.sh once|repeat|check|before-k0s|kill-pods [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2154
here=${0%/*} root=${2-}
. "$here/clean.sh"
. "$here/files.sh"
. "$here/network.sh"
. "$here/units.sh"
machine=$(recorded machine) isolation=$(recorded isolation) mounts=$(recorded mounts) api=$(recorded api)
networks=$record/private/etc/cni/net.d
# NFS servers trust the address that a pod gets by SNAT, and the user ID that it claims.
NFS='ct status snat meta l4proto { 6, 17 } th dport { 111, 2049 }'
read_unit

# record_first_start notes what the files and commands of the user have set up for the cluster.
record_first_start() {
  if [ -e "$record/first-start" ]; then
    return
  fi
  if [ "$isolation" = Full ]; then
    {
      recorded file | grep ^/etc/cni/
      new_cni_files | grep -v '[.]5spot$' | cut -c "$((${#root} + 1))-"
    } | copy_files "$root" "$record/private"
  fi
  grep -sH . "$root/proc/sys/kernel/panic" "$root/proc/sys/kernel/panic_on_oops" >"$record/first-start"
}

# new_cni_files prints those since the join, also if mv or tar has kept their times. BusyBox lacks -cnewer.
new_cni_files() {
  find "$root/etc/cni/" -cnewer "$record/settings" || find "$root/etc/cni/" -newer "$record/settings"
} 2>/dev/null

# copy_cni_files copies the CNI files of the host to the cluster whenever they have changed. With Full
# it leaves out the networks, because pods on one of the owner would be outside the firewall.
copy_cni_files() {
  listing=$(ls -lnLR "$root/etc/cni" "$root/opt/cni" 2>/dev/null)
  if [ "$listing" = "$(cat "$record/cni" 2>/dev/null)" ]; then
    return
  fi
  for directory in /etc/cni /opt/cni; do
    if [ -d "$root$directory" ] && [ "$isolation:$directory" != Full:/etc/cni ]; then
      cp -fpuLR "$root$directory/." "$record/private$directory"
    fi
  done
  printf '%s\n' "$listing" >"$record/cni"
}

# needs_plugins_on_host reports whether the network of the cluster may run a helper on the host.
needs_plugins_on_host() {
  [ "$mounts:${isolation:-Mounts}" = private:Mounts ] && [ ! -e "$networks/10-kuberouter.conflist" ]
}

# report_networks logs the CNI networks that the firewall does not cover, whenever they change.
report_networks() {
  others=$(grep -sL '"kube-bridge"' "$networks"/*.conf "$networks"/*.conflist "$networks"/*.json | sed 's|.*/||' | tr '[:cntrl:]' ' ')
  if [ -n "$others" ] && [ "$others" != "${reported-}" ]; then
    printf '<4>spec.hostIsolation Full does not hold: pods can reach the VPN, containers and servers of this machine from the network in %s\n' "${others% }"
  fi
  reported=$others
}

# keep_advertisements lets the owner's interfaces accept router advertisements although k0s turns on
# forwarding. Otherwise the kernel drops the default route of IPv6.
keep_advertisements() {
  grep -lsx 1 "$root"/proc/sys/net/ipv6/conf/*/accept_ra | while IFS= read -r file; do
    link=${file%/*} link=${link##*/}
    if [ -e "$root/sys/class/net/$link/device" ] || grep -qxF "$link" "$record/ipv6-links"; then
      echo 2 >"$file" || continue
      printf '%s\n' "$file" >>"$record/advertisements"
    fi
  done 2>/dev/null
}

# keep_bridges adds bridge_rule, unless the firewall has seen bridged frames before the join. In a
# chain that iptables cannot read, it could neither find nor delete that rule again.
keep_bridges() {
  for program in iptables ip6tables; do
    if was_on net/bridge/bridge-nf-call-$program || bridge_rule $program -C >/dev/null 2>&1; then
      continue
    elif system $program --wait -S FORWARD >/dev/null 2>&1; then
      bridge_rule $program -A
    fi
  done
}

# prevent_reboot undoes the settings by which the kubelet reboots the host after an oops of the kernel,
# except those from before its first start.
prevent_reboot() {
  if ! grep -qsx 10 "$root/proc/sys/kernel/panic" || owner_runs_kubernetes; then
    return
  fi
  for kubelets in kernel/panic_on_oops=1 kernel/panic=10; do
    if is_new first-start "$root/proc/sys/${kubelets%=*}:${kubelets#*=}"; then
      restore_settings $kubelets
    fi
  done
}

# keep_masquerading restarts kube-router when a reload of the firewall has deleted the rule by which
# pods reach the LAN. kube-router adds that rule only at its start.
keep_masquerading() {
  nat=$(bundled iptables --wait -t nat -S POSTROUTING 2>/dev/null) || return
  if printf '%s\n' "$nat" | grep -q kube-router-pod-subnets; then
    touch "$record/masquerading"
  elif rm "$record/masquerading" 2>/dev/null && read_unit; then
    echo "Restarting kube-router, because its firewall rules are gone"
    each_pod_cgroup end_kube_router
  fi
}

end_kube_router() {
  find "$1" -name cgroup.procs -exec cat {} + | while read -r pid; do
    if grep -qsx kube-router "$root/proc/$pid/comm"; then
      kill -9 "$pid"
    fi
  done
} 2>/dev/null

# kubelet_port prints the port from the flags, or else from the worker profile, or else the default.
kubelet_port() {
  {
    recorded free-port
    profile | sed -n 's/^port: \([0-9][0-9]*\)$/\1/p'
    recorded port
  } | head -n 1
}

# name_servers prints the addresses to which CoreDNS forwards. nft would reject all rules for one
# that is malformed.
name_servers() {
  file=$(profile | sed -n 's|^resolvConf: /|/|p')
  byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])' group='[0-9a-fA-F]{1,4}'
  groups="($group(:$group){0,5})?"
  tr -d '\r' <"$root${file:-/etc/resolv.conf}" | awk '$1 == "nameserver" { print $2 }' |
    grep -xE "$byte(\.$byte){3}|$group(:$group){7}|$groups::$groups"
} 2>/dev/null

# accept_to [MATCH] prints a rule for each address of its input.
accept_to() { sed "s/.*:.*/ip6 daddr & ${1:+$1 }accept/; s/^[0-9.][0-9.]*\$/ip daddr & ${1:+$1 }accept/"; }

# firewall prints the rules for connections that pods or the LAN begin. A drop in a table of its own
# holds, whatever kube-router accepts. The chains run after NAT and IPVS, where a connection with DNAT is
# one to a Service or to a port of a container, and one without SNAT goes to a pod or Node of the cluster.
# NodeLocal DNSCache turns off connection tracking for its addresses. A card that is no uplink can be
# a hotspot, so it still reaches other cards and VPNs, but no containers and VMs.
firewall() {
  dns=$(name_servers | accept_to 'meta l4proto { 6, 17 } th dport 53')
  cat <<RULES
table inet fivespot
delete table inet fivespot
table inet fivespot {
  chain to_host {
    type filter hook input priority 200
    iifname != "kube-bridge" accept
    ct direction reply accept
    ct status dnat accept
    meta l4proto { 1, 58 } accept
    tcp dport $(kubelet_port) accept
    ct state untracked meta l4proto { 6, 17 } th dport 53 accept
    $dns
    drop
  }
  chain through_host {
    type filter hook forward priority 200
    ct status confirmed,dnat accept
    $(uplinks | closed_routes)
    $({ uplinks && cards; } | sed 's/.*/oifname "&" accept/')
    meta oiftype != ether accept
    meta oifkind "tun" accept
    $(cards | closed_routes)
  }
  chain to_networks {
    type filter hook postrouting priority 200
    iifname != "kube-bridge" accept
    ct direction reply accept
    $dns
    oifname "kube-bridge" accept
    $NFS drop
    $(echo "$api" | accept_to)
    rt ipsec exists ct status & (snat | dnat) == snat drop
    $(uplinks | sed 's/.*/oifname "&" accept/')
    meta oifkind "bridge" drop
    meta oifkind "veth" drop
    meta oifkind "ipip" oifname "tun-*" accept
    ct status dnat accept
    ct status snat drop
  }
}
RULES
}

# keep_firewall loads the rules if they have changed or are gone.
keep_firewall() {
  rules=$(firewall)
  if [ "$rules" != "${loaded-}" ] || ! system nft list table inet fivespot >/dev/null 2>&1; then
    printf '%s\n' "$rules" | system nft -f /dev/stdin || return 1
    loaded=$rules
  fi
}

# free_port closes the socket on which kube-router serves metrics. It works without it. Go listens
# with Multipath TCP if that is enabled, and the kernel refuses to close such a socket.
free_port() {
  replace_setting "$root/proc/sys/net/mptcp/enabled" 1 0
  if is_listening 8080 && system ss -Hltnp 'sport = :8080' | grep -q '"kube-router"'; then
    echo "Closing port 8080 of kube-router"
    system ss -KHltn 'sport = :8080'
  fi
}

# protect fails if pods could reach the networks of the owner.
protect() {
  if ! needs_plugins_on_host; then
    hide_plugins
  fi
  if [ "$mounts" = private ]; then
    copy_cni_files
  fi
  prevent_reboot
  if has_own_network; then
    return 0
  fi
  if ! was_on net/ipv6/conf/all/forwarding; then
    keep_advertisements
  fi
  keep_bridges
  keep_masquerading
  if [ "$isolation" = Full ]; then
    report_networks
    free_port
    keep_firewall
  fi
}

once() {
  record_first_start
  protect || return
  if needs_plugins_on_host; then
    show_plugins
  fi
  return 0
}

# quiet_ports turns IPv6 off on the host's end of each pod's interface, which as a port of a bridge
# needs none. It would get a link-local address after a second or two, and for each new or removed
# address Chromium aborts its requests. The monitor ends with the time limit of system.
quiet_ports() {
  while
    system ip -oneline monitor link
    [ $? = 124 ]
  do :; done | while read -r _ link rest; do
    case $rest in *" master kube-bridge "*) write_existing 1 "$root/proc/sys/net/ipv6/conf/${link%%[@:]*}/disable_ipv6" ;; esac
  done
} 2>/dev/null

# repeat is normally stopped by the clean-up, but not if the owner has replaced k0s with his own.
repeat() {
  if ! has_own_network; then
    quiet_ports &
  fi
  while system sleep 10; do
    if [ ! -d "$record" ]; then
      remove_own_rules
      return 0
    fi
    protect
  done
}

# before_k0s fails without the protection. If k0s has a network namespace, this runs there and closes
# NFS, except for the kubelet's mounts (iif 0). It removes the cgroups of the pods that ended with k0s,
# as soon as they are empty, because the kubelet would wait six seconds for each container.
before_k0s() {
  system systemctl --quiet is-active 5spot-protect.service || return
  if has_own_network && [ "$isolation" = Full ]; then
    system nft "add table inet fivespot; delete table inet fivespot; table inet fivespot { chain to_networks {
      type filter hook postrouting priority 200; iif != 0 iifname != cluster0 oifname != kube-bridge $NFS drop; }; }" || return
  fi
  for _ in $(seq 25); do
    each_pod_cgroup remove_cgroup
    if [ -z "$(each_pod_cgroup echo)" ]; then
      break
    fi
    system sleep 0.2
  done
  return 0
}

case $1 in
  once) once ;;
  repeat) repeat ;;
  check) firewall | system nft -c -f /dev/stdin ;;
  before-k0s) before_k0s ;;
  kill-pods) if read_unit; then kill_pods; fi ;;
esac
