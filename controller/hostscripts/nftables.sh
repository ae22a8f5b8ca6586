# shellcheck shell=sh disable=SC2154
# The functions of protect.sh for the table "inet fivespot", which keeps pods out of the owner's networks
# with spec.hostIsolation Full. They change no other table.

# NFS servers trust the address that a pod gets by SNAT, and the user ID that it claims.
NFS='ct status snat meta l4proto { 6, 17 } th dport { 111, 2049 }'

# A connection that a peer of a tunnel begins, without NAT. The host's own encrypted packets also come
# from the tunnel's interface, but they have its address. After routing, iiftype is that of the outgoing
# interface, so the kind identifies a tunnel.
TUNNEL_KINDS='{ "wireguard", "tun", "ovpn", "ovpn-dco", "ppp", "xfrm", "vti" }'
FROM_TUNNEL="meta iifkind $TUNNEL_KINDS ct direction original ct status & (snat | dnat) == 0 fib saddr type != local"

# routed_links prints the interfaces with a default route or the route to the API server.
routed_links() {
  {
    system ip -4 route show default
    system ip -6 route show default
    for address in $(recorded api); do
      system ip route get "$address"
    done
  } 2>/dev/null | sed -n 's/.* dev \([A-Za-z0-9_.-]*\) .*/\1/p' | sort -u
}

# uplinks prints those of routed_links that are Ethernet or Wi-Fi.
uplinks() {
  routed_links | while read -r link; do
    if grep -qsx 1 "$root/sys/class/net/$link/type" && [ ! -e "$root/sys/class/net/$link/tun_flags" ]; then
      echo "$link"
    fi
  done
}

# cards prints the physical interfaces, and the bridges, bonds and VLANs on top of them.
cards() (
  cd "$root/sys/class/net" || exit
  find ./*/device ./*/lower_*/device ./*/lower_*/lower_*/device -prune | cut -d / -f 2 | grep -x '[A-Za-z0-9_.-]*'
) 2>/dev/null

# closed_routes prints a rule for each interface of its input that forwards only since k0s has turned that
# on. Frames for a bridged VM stay on their interface. Another network than kube-bridge may need those routes.
closed_routes() {
  while read -r link; do
    for family in ipv4 ipv6; do
      if [ -z "${others-}" ] && ! grep -qF -e "/$family/conf/all/" -e "/$family/conf/$link/" "$record/forwarding"; then
        echo "meta nfproto $family iifname \"$link\" oifname != \"$link\" oifname != \"kube-bridge\" drop"
      fi
    done
  done
}

# forwards_for_owner FAMILY reports whether the host would forward packets without the loan, too.
forwards_for_owner() {
  grep -qF "/$1/conf/" "$record/forwarding" || configured_settings | grep -qE "$1/conf/.*forwarding *= *1"
}

# closed_tunnels prints rules that keep the peers of a VPN from the LAN of each interface of its input,
# if the host forwards only for k0s. A subnet router still works, because it uses NAT.
closed_tunnels() {
  while read -r link; do
    for family in ipv4 ipv6; do
      if [ -z "${others-}" ] && ! forwards_for_owner $family; then
        echo "meta nfproto $family oifname \"$link\" $FROM_TUNNEL drop"
      fi
    done
  done
}

# kubelet_port prints the port from the flags, or else from the worker profile, or else the default.
kubelet_port() {
  {
    recorded free-port
    profile | sed -n 's/^port: \([0-9][0-9]*\)$/\1/p'
    recorded port
  } | head -n 1
}

# accept_to [MATCH] prints a rule for each address of its input.
accept_to() { sed "s/.*:.*/ip6 daddr & ${1:+$1 }accept/; s/^[0-9.][0-9.]*\$/ip daddr & ${1:+$1 }accept/"; }

# accept_through prints a rule for each interface of its input.
accept_through() { sed 's/.*/oifname "&" accept/'; }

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
    $(uplinks | accept_through)
    $(cards | accept_through)
    meta oiftype != ether accept
    meta oifkind "tun" accept
    $(cards | closed_routes)
  }
  chain to_networks {
    type filter hook postrouting priority 200
    $(uplinks | closed_tunnels)
    iifname != "kube-bridge" accept
    ct direction reply accept
    $dns
    oifname "kube-bridge" accept
    $NFS drop
    $(echo "$api" | accept_to)
    rt ipsec exists ct status & (snat | dnat) == snat drop
    $(uplinks | accept_through)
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

# close_nfs runs in the network namespace of k0s. The kubelet's own mounts (iif 0) still work.
close_nfs() {
  system nft "add table inet fivespot; delete table inet fivespot; table inet fivespot { chain to_networks {
    type filter hook postrouting priority 200; iif != 0 iifname != cluster0 oifname != kube-bridge $NFS drop; }; }"
}
