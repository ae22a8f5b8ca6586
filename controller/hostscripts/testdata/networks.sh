# Adds pods and things of the owner to the office of office.sh. Tests source this file there. Every
# network namespace has servers on the ports 80, 111 and 2049.
# shellcheck shell=sh disable=SC2154

# at NAME COMMAND... runs a command in the network namespace /run/NAME.
at() {
  name=$1
  shift
  nsenter --net="/run/$name" "$@"
}

# serve NAME starts the servers. Each listens before it returns.
serve() {
  for port in 80 111 2049; do at "$1" busybox httpd -p $port -h /run/www; done
}

# answers NAME SERVER SECONDS reports whether a server answers a network namespace.
answers() { at "$1" timeout "$3" busybox wget -q -O /dev/null "http://$2/" 2>/dev/null; }

# open NAME SERVER... prints each server that does not answer, and closed each that does.
open() {
  from=$1
  shift
  for target; do answers "$from" "$target" 30 || echo "$from does not reach $target"; done
}
closed() (
  from=$1
  shift
  for target; do
    if answers "$from" "$target" 1; then echo "$from reaches $target"; fi &
  done
  wait
)

# first_datagram prints the port of the first of two datagrams that the office gets from the pod.
first_datagram() {
  office nft 'table ip seen { set ports { type inet_service; flags dynamic; }
    chain arriving { type filter hook input priority 0; meta l4proto udp add @ports { udp dport }; }; }'
  at pod bash -c 'echo >/dev/udp/192.0.2.1/2049; echo >/dev/udp/192.0.2.1/2050'
  await office sh -c 'nft list set ip seen ports | grep 2050'
  office nft list set ip seen ports | grep -o '20[45][09]' | sort | head -n 1
}

protect() { sh "$record/protect.sh" "$1" "$root" >&2; }

# bridge NAME BRIDGE ADDRESS adds a bridge to a network namespace.
bridge() {
  at "$1" ip link add "$2" up type bridge
  at "$1" ip address add "$3" dev "$2"
}

# attach NAME OWNER BRIDGE ADDRESS GATEWAY connects a new network namespace to a bridge of another.
attach() {
  touch "/run/$1"
  unshare --net="/run/$1" true
  at "$2" ip link add "to-$1" up master "$3" type veth peer name eth0 netns "/run/$1"
  at "$1" sh -ec "ip link set eth0 up; ip address add $4/24 dev eth0; ip route add default via $5"
  serve "$1"
}

# start_cluster NAME ADDRESS does what k0s, kube-router and kube-proxy do on the Node with that address,
# and adds a second Node. The Service 10.96.0.1 leads to a pod there, and 10.96.0.2 to one here.
start_cluster() {
  at "$1" sh -c 'echo 1 | tee /proc/sys/net/ipv[46]/conf/all/forwarding >/dev/null'
  bridge "$1" kube-bridge 10.244.0.1/24
  attach pod "$1" kube-bridge 10.244.0.2 10.244.0.1
  attach neighbour "$1" kube-bridge 10.244.0.3 10.244.0.1
  at "$1" ip route add 10.244.1.0/24 via 192.0.2.30
  at "$1" nft -f /dev/stdin <<RULES
table ip cluster {
  chain services {
    ip daddr 10.96.0.1 dnat to 10.244.1.2
    ip daddr 10.96.0.2 dnat to 10.244.0.3
    ip daddr $2 tcp dport 30049 dnat to 10.244.1.2:2049
  }
  chain forwarded { type nat hook prerouting priority -100; jump services; }
  chain local { type nat hook output priority -100; jump services; }
  chain leaving {
    type nat hook postrouting priority 100
    ip saddr 10.244.0.0/24 ip daddr != { 10.244.0.0/16, 192.0.2.30 } masquerade
    ip saddr != 10.244.0.0/16 ip daddr 10.244.0.0/16 ct status dnat masquerade
  }
}
RULES
  attach node office lan 192.0.2.30 192.0.2.1
  at node sh -ec "echo 1 >/proc/sys/net/ipv4/ip_forward; ip route add 10.244.0.0/24 via $2"
  bridge node kube-bridge 10.244.1.1/24
  attach remote node kube-bridge 10.244.1.2 10.244.1.1
}

# start_container starts one with the published port 8080. The office has a route to it.
start_container() {
  bridge host docker0 172.17.0.1/24
  attach container host docker0 172.17.0.2 172.17.0.1
  nft -f /dev/stdin <<RULES
table ip docker {
  chain published { type nat hook prerouting priority -100; tcp dport 8080 dnat to 172.17.0.2:80; }
  chain leaving { type nat hook postrouting priority 100; ip saddr 172.17.0.0/24 oifname != "docker0" masquerade; }
}
RULES
  ip address add 2001:db8:1::1/64 dev docker0 nodad
  ip address add 2001:db8::20/64 dev br0 nodad
  at container sh -ec 'ip address add 2001:db8:1::2/64 dev eth0 nodad; ip route add default via 2001:db8:1::1'
  office sh -ec 'ip address add 2001:db8::1/64 dev lan nodad; ip route add 2001:db8:1::/64 via 2001:db8::20
    ip route add 172.17.0.0/24 via 192.0.2.20'
}

# masquerade_ipv6 gives the container NAT for IPv6 too, as Docker does by default.
masquerade_ipv6() {
  nft 'table ip6 docker { chain leaving { type nat hook postrouting priority 100; iifname docker0 masquerade; }; }'
}

# plug_card NAME INTERFACE NETWORK connects a LAN with one computer, NETWORK.2, whose router is the host.
plug_card() {
  touch "/run/$1"
  unshare --net="/run/$1" true
  ip link add "$2" up type veth peer name eth0 netns "/run/$1"
  ip address add "$3.1/24" dev "$2"
  at "$1" sh -ec "ip link set eth0 up; ip address add $3.2/24 dev eth0; ip route add default via $3.1"
  serve "$1"
}

# The uplink of the host is a bridge with a virtual machine.
mkdir /run/www
echo ok >/run/www/index.html
ip address flush dev eth0
touch /run/host
mount --bind /proc/self/ns/net /run/host
bridge host br0 192.0.2.20/24
ip link set eth0 master br0
ip route add default via 192.0.2.1
attach vm host br0 192.0.2.40 192.0.2.1
serve host
serve office
