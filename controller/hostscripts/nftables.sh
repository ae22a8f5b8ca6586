# shellcheck shell=sh disable=SC2154
# The functions of protect.sh for the table "inet fivespot", which keeps pods out of the owner's networks
# with spec.hostIsolation Full. They change no other table.

# NFS servers trust the address that a pod gets by SNAT, and the user ID that it claims.
NFS='ct status snat meta l4proto { 6, 17 } th dport { 111, 2049 }'

# A connection that the host routes without NAT, and neither from nor to a pod. After routing, bridged frames
# have no iif. The encrypted packets of a tunnel have one, but they also have the host's address.
ROUTED='iif != 0 iifname != "kube-bridge" oifname != "kube-bridge" ct direction original'
ROUTED="$ROUTED ct status & (snat | dnat) == 0 fib saddr type != local"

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

# forwards_only_for_k0s FAMILY reports whether the host would forward nothing without the loan, and all pods
# are on kube-bridge.
forwards_only_for_k0s() {
  if [ -n "${others-}" ] || grep -qF "/$1/conf/" "$record/forwarding"; then
    return 1
  fi
  ! configured_settings | grep -qx "net/$1/conf/.*/forwarding=1"
}

# closed_without_nat prints a rule for each such IP family. Containers, hotspots and subnet routers still
# work, because they use NAT.
closed_without_nat() {
  for family in ipv4 ipv6; do
    if forwards_only_for_k0s $family; then
      echo "meta nfproto $family $ROUTED drop"
    fi
  done
}

# cluster_links prints the interfaces through which other Nodes may reach this one.
cluster_links() {
  {
    routed_links
    cat "$record/ip-guarded" "$record/ip6-guarded"
  } 2>/dev/null | grep . | sort -u
}

# own_addresses prints those of the host.
own_addresses() { system ip -oneline address show scope global | awk '{ sub(/\/.*/, "", $4); print $4 }'; }

# sent_to VERDICT prints a rule for each address or range of its input, which matches the destination before DNAT.
sent_to() { sed -n "s|^[0-9./][0-9./]*\$|ct original ip daddr & $1|p; s|^[0-9a-f]*:[0-9a-f:./]*\$|ct original ip6 daddr & $1|p"; }

# closed_cluster prints the rules that keep the owner's networks from pods and Services, for which the cluster
# accepts traffic ahead of the owner's rules. A connection without DNAT goes to an office server that merely
# lies in the Service range, and one to an address of the host goes to a published port. The pods of
# another network than kube-bridge would look like containers of the owner.
closed_cluster() {
  if [ -z "$(recorded owner)" ] || [ -n "${others-}" ]; then
    return
  fi
  cluster_links | sed 's/.*/iifname "&" return/'
  echo 'oifname "kube-bridge" ct status & dnat == 0 drop'
  echo 'ct status & dnat == 0 return'
  own_addresses | sent_to return
  recorded services | sent_to drop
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
# a hotspot, so it still reaches other cards and VPNs, but no containers and VMs. from_owner gets the
# connections of containers, VMs and VPN peers; tun-* are the tunnels of kube-router.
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
    ct status confirmed accept
    meta iifkind { "bridge", "veth", "tun" } iifname != "kube-bridge" jump from_owner
    meta iiftype != ether iifname != "tun-*" jump from_owner
    ct status dnat accept
    $(uplinks | closed_routes)
    $(uplinks | accept_through)
    $(cards | accept_through)
    meta oiftype != ether accept
    meta oifkind "tun" accept
    $(cards | closed_routes)
  }
  chain from_owner {
    $(closed_cluster)
  }
  chain to_networks {
    type filter hook postrouting priority 200
    $(closed_without_nat)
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
