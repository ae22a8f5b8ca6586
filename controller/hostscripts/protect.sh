#!/bin/sh
# Keeps the cluster from changing how the host works for its owner. k0s, the kubelet and kube-router
# change settings whenever they start, and the owner can reload the firewall or connect another
# network at any time. So 5spot-protect.service runs this before k0s, and every 10 seconds beside it.
# Usage: protect.sh once|repeat|check|kill-pods [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2154
here=${0%/*} root=${2-}
. "$here/clean.sh"
. "$here/network.sh"
isolation=$(recorded isolation) mounts=$(recorded mounts) api=$(recorded api) port=$(recorded port)

# copy_cni_files copies the CNI files of the host to the cluster whenever they have changed.
copy_cni_files() {
  listing=$(ls -lnLR "$root/etc/cni" "$root/opt/cni" 2>/dev/null)
  if [ "$listing" = "$(cat "$record/cni" 2>/dev/null)" ]; then
    return
  fi
  for directory in /etc/cni /opt/cni; do
    if [ -d "$root$directory" ]; then
      cp -fpuLR "$root$directory/." "$record/private$directory"
    fi
  done
  printf '%s\n' "$listing" >"$record/cni"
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

# keep_bridges adds bridge_rule, unless the firewall has seen bridged frames before the join.
keep_bridges() {
  for program in iptables ip6tables; do
    if ! was_on net/bridge/bridge-nf-call-$program && ! bridge_rule $program -C 2>/dev/null; then
      bridge_rule $program -A
    fi
  done
}

# prevent_reboot undoes the settings by which the kubelet reboots the host after an oops of the kernel.
prevent_reboot() {
  if grep -qsx 10 "$root/proc/sys/kernel/panic" && ! owner_has_kubernetes; then
    restore_settings kernel/panic_on_oops=1 kernel/panic=10
  fi
}

# uplinks prints the Ethernet and Wi-Fi interfaces with a default route or the route to the API server.
uplinks() {
  {
    system ip -4 route show default
    system ip -6 route show default
    for address in $api; do system ip route get "$address"; done
  } 2>/dev/null | sed -n 's/.* dev \([A-Za-z0-9_.-]*\) .*/\1/p' | sort -u | while read -r link; do
    if grep -qsx 1 "$root/sys/class/net/$link/type" && [ ! -e "$root/sys/class/net/$link/tun_flags" ]; then
      echo "$link"
    fi
  done
}

# firewall prints the rules for connections that pods begin. A drop in a table of its own holds,
# whatever kube-router accepts. The chains run after NAT and IPVS, where a connection with DNAT is one
# to a Service or to a port of a container, and one without SNAT goes to a pod or Node of the cluster.
firewall() {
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
    tcp dport $port accept
    drop
  }
  chain to_networks {
    type filter hook postrouting priority 200
    iifname != "kube-bridge" accept
    ct direction reply accept
    oifname "kube-bridge" accept
    $(uplinks | sed 's/.*/oifname "&" accept/')
    $(echo "$api" | sed 's/.*:.*/ip6 daddr & accept/; s/^[0-9.][0-9.]*$/ip daddr & accept/')
    meta oifkind "bridge" drop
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
  if [ "$mounts" = private ]; then
    copy_cni_files
  fi
  if ! was_on net/ipv6/conf/all/forwarding; then
    keep_advertisements
  fi
  keep_bridges
  prevent_reboot
  if [ "$isolation" = Full ]; then
    free_port
    keep_firewall
  fi
}

# repeat is normally stopped by the clean-up, but not if the owner has replaced k0s with his own.
repeat() {
  while system sleep 10 && [ -d "$record" ]; do
    protect
  done
  remove_own_rules
  return 0
}

case $1 in
  once) protect ;;
  repeat) repeat ;;
  check) firewall | system nft -c -f /dev/stdin ;;
  kill-pods) if read_unit; then kill_pods; fi ;;
esac
