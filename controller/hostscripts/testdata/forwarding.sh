# Adds the owner's firewall and what kube-router does to it to the networks of networks.sh. Tests
# source this file after that one.
# shellcheck shell=sh disable=SC2154

# kube_router LINK [PROGRAM] inserts each rule that is absent, as enableForwarding of kube-router 2.1 to
# 2.12 does. PROGRAM runs iptables.
kube_router() {
  for tables in iptables ip6tables; do
    insert "${2-} $tables" -m comment --comment 'allow outbound traffic from pods' -i kube-bridge -j ACCEPT
    insert "${2-} $tables" -m comment --comment 'allow inbound traffic to pods' -o kube-bridge -j ACCEPT
    insert "${2-} $tables" -m comment --comment \
      'allow outbound node port traffic on node interface with which node ip is associated' -o "$1" -j ACCEPT
  done
}

insert() {
  program=$1
  shift
  $program -C FORWARD "$@" 2>/dev/null || $program -I FORWARD 1 "$@"
}

# both ARGUMENT... runs iptables for each IP family.
both() {
  iptables "$@"
  ip6tables "$@"
}

# like_docker gives the chain FORWARD the rules and the policy of Docker.
like_docker() {
  both -P FORWARD DROP
  both -N DOCKER-USER
  both -I FORWARD -i docker0 -j ACCEPT
  both -I FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  both -I FORWARD -j DOCKER-USER
}

# lock_in_container keeps the container from port 80, and leaves it port 111.
lock_in_container() { both -I DOCKER-USER -i docker0 -p tcp --dport 80 -j DROP; }

# start_vpn connects the peer 10.8.0.2 through the tunnel wg0. The office has a route back to it.
start_vpn() {
  touch /run/peer
  unshare --net=/run/peer true
  python3 testdata/tunnel.py >&2 &
  await ip link show wg-peer
  ip link set wg-peer netns /run/peer
  ip link set wg0 up
  ip address add 10.8.0.1/24 dev wg0
  ip address add 2001:db8:8::1/64 dev wg0 nodad
  at peer sh -ec 'ip link set wg-peer up; ip address add 10.8.0.2/24 dev wg-peer; ip route add default dev wg-peer
    ip address add 2001:db8:8::2/64 dev wg-peer nodad; ip -6 route add default dev wg-peer'
  office sh -ec 'ip route add 10.8.0.0/24 via 192.0.2.20; ip route add 2001:db8:8::/64 via 2001:db8::20'
  serve peer
}

# count_from_vpn counts the packets of the peer that arrive in the office. A request can arrive although
# its answer is dropped. from_vpn prints a line if there were any.
count_from_vpn() {
  office nft 'table inet seen; delete table inet seen; table inet seen { chain in { type filter hook input priority 0
    ip saddr 10.8.0.2 counter; ip6 saddr 2001:db8:8::2 counter; }; }'
}
from_vpn() { office nft list table inet seen | grep 'packets [1-9]' || true; }

# vpn_is_closed prints a line for each way in which the peer reaches the office.
vpn_is_closed() {
  count_from_vpn
  closed peer 192.0.2.1:80 '[2001:db8::1]:80'
  from_vpn
}

# own_rules prints the rules of 5-Spot, and that of kube-router for the Node's interface, in both back ends.
own_rules() {
  for program in xtables-nft-multi xtables-legacy-multi; do
    $program iptables-save
    $program ip6tables-save
  done 2>/dev/null | grep -E '5spot|node port' || true
}

# library COMMANDS runs functions of the record, as a clean-up does.
library() { root=$root sh -c '. "$0/clean.sh"; load_record; read_unit; '"$1" "$record" >&2; }

# forwarding VALUE sets that of both IP families.
forwarding() { echo "$1" | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding >/dev/null; }

# record_kernel gives the host the settings of this network namespace, and records them as a join does.
record_kernel() {
  mkdir -p "$root/proc/sys"
  ln -s /proc/sys/net "$root/proc/sys/net"
  library 'record_network || true'
}

# configure FILE LINE writes a file in /etc/sysctl.d. It waits until the clock of the file system has advanced.
configure() {
  mkdir -p "$root/etc/sysctl.d"
  until [ -n "$(find "$root/etc/sysctl.d" -name "$1" -newer "$record/settings")" ]; do
    printf '%s\n' "$2" >"$root/etc/sysctl.d/$1"
  done
}

# dual_stack gives the pod an IPv6 address, and the Service fd00:96::2.
dual_stack() {
  ip address add fd00:244::1/64 dev kube-bridge nodad
  at pod ip address add fd00:244::2/64 dev eth0 nodad
  at pod ip route add default via fd00:244::1
  office ip route add fd00:244::/64 via 2001:db8::20
  office ip route add fd00:96::/108 via 2001:db8::20
  nft 'table ip6 cluster { chain forwarded { type nat hook prerouting priority -100; ip6 daddr fd00:96::2 dnat to fd00:244::2; }; }'
}

# The kernel loads br_netfilter for k0s.
echo 1 | tee /proc/sys/net/bridge/bridge-nf-call-ip*tables >/dev/null
start_cluster host 192.0.2.20
start_container
start_vpn
