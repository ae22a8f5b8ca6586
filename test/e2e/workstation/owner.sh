#!/bin/sh
# Starts things of the owner that a join or a clean-up could harm. Debian's etcd is installed, too.
set -eu
id etcd
ip netns add lab
iptables --append INPUT --protocol tcp --dport 4711 --jump DROP
mkdir -p /var/lib/containers/empty
podman run --detach --name=database --volume=/usr:/usr:ro --volume=/usr/lib:/lib:ro --volume=/usr/lib64:/lib64:ro \
  --rootfs /var/lib/containers/empty /usr/bin/sleep infinity
mkdir -p /home/ada /srv/volume /opt/cni/bin /var/log/pods/default_own_1
for file in /home/ada/thesis /tmp/ssh-agent /srv/volume/data /opt/cni/bin/bridge /var/log/pods/default_own_1/0.log; do
  echo "of the owner" >$file
done

# serve PORT OPTION... answers every connection with "ok".
serve() {
  port=$1
  shift
  systemd-run "$@" systemd-socket-activate --listen="0.0.0.0:$port" --inetd --accept echo ok
}
# neighbour NAME ADDRESS connects a server to the interface NAME.
neighbour() {
  ip netns add "$1"
  ip link add "$1" up type veth peer name eth0 netns "$1"
  ip -n "$1" address add "$2/24" dev eth0
  ip -n "$1" link set eth0 up
  serve 80 --property=NetworkNamespacePath="/run/netns/$1"
}
serve 3000
neighbour lan 192.0.2.1
ip address add 192.0.2.2/24 dev lan
ip route add default via 192.0.2.1
# An IPsec VPN without an interface. Its server has the address 198.18.0.1.
ip -n lan address add 198.18.0.1/32 dev eth0
cipher="mode tunnel aead rfc4106(gcm(aes)) 0x$(printf %040d 1) 128"
# tunnel OUTWARD INWARD prints the commands for one end, with the directions that it has there.
tunnel() {
  cat <<COMMANDS
xfrm state add src 192.0.2.2 dst 192.0.2.1 proto esp spi 1001 $cipher
xfrm state add src 192.0.2.1 dst 192.0.2.2 proto esp spi 1002 $cipher
xfrm policy add src 192.0.2.2 dst 198.18.0.1 dir $1 tmpl src 192.0.2.2 dst 192.0.2.1 proto esp mode tunnel
xfrm policy add src 198.18.0.1 dst 192.0.2.2 dir $2 tmpl src 192.0.2.1 dst 192.0.2.2 proto esp mode tunnel
xfrm policy add src 198.18.0.1 dst 192.0.2.2 dir fwd tmpl src 192.0.2.1 dst 192.0.2.2 proto esp mode tunnel
COMMANDS
}
tunnel out in | ip -batch -
tunnel in out | ip -n lan -batch -
neighbour vpn 198.51.100.1
ip address add 198.51.100.2/24 dev vpn
# A container without a bridge, as Podman 3.0 has them, with a published port.
neighbour ptp 172.16.16.1
ip address add 172.16.16.2/24 dev ptp
ip -n ptp route add default via 172.16.16.2
nft -f - <<RULES
table ip ptp {
  chain others { type nat hook prerouting priority -100; tcp dport 3001 dnat to 172.16.16.1:80; }
  chain host { type nat hook output priority -100; tcp dport 3001 dnat to 172.16.16.1:80; }
}
RULES
# Two virtual machines on a bridge, beside a firewall that forwards nothing.
ip link add br0 up type bridge
ip address add 203.0.113.3/24 dev br0
for number in 1 2; do
  neighbour vm$number 203.0.113.$number
  ip link set vm$number master br0
done
iptables --policy FORWARD DROP

# A graphical session, which is not locked.
printf 'auth required pam_permit.so\naccount required pam_permit.so\nsession required pam_systemd.so class=user type=wayland\n' >/etc/pam.d/desk
systemd-run --unit=desk --service-type=exec --uid=daemon --property=PAMName=desk sleep infinity

# Holds 2 GiB, because nothing reads the rest of the block. It has the OOM score of a desktop program.
systemd-run --unit=large --slice=user.slice --property=OOMScoreAdjust=200 \
  --service-type=notify --property=NotifyAccess=all --property=TimeoutStartSec=infinity \
  sh -c 'dd if=/dev/zero bs=2G iflag=fullblock | { head -c1 >/dev/null; systemd-notify --ready; sleep infinity; }'
