#!/bin/sh
# Runs commands on a workstation whose eth0 is on a LAN with a DHCP server and no way out. The caller
# provides new mount, network and PID namespaces.
# Usage: office.sh ROOT COMMANDS
set -eu
root=$1 record=$1/var/lib/5spot-host state=/run/5spot-network

office() { nsenter --net=/run/office "$@"; }
cluster() { nsenter --net=$state/namespace "$@"; }

# await COMMAND... waits until a command succeeds. The caller has the timeout.
await() { until "$@" >/dev/null 2>&1; do sleep 0.05; done; }

# plug NUMBER connects a further interface, whose default route has that metric.
plug() {
  ip link add "eth$1" up type veth peer name "port$1" netns /run/office
  office ip link set "port$1" up master lan
  ip address add "192.0.2.2$1/24" dev "eth$1"
  ip route add default via 192.0.2.1 dev "eth$1" metric "$1"
}

# dhcp OPTION... starts or replaces the server. It reserves an address for the MAC address of the tests.
dhcp() {
  if [ -n "${server-}" ]; then
    kill "$server"
    wait "$server" || true
  fi
  printf '%s\n' 'interface lan' 'lease_file /dev/null' 'static_lease 02:00:5e:00:53:01 192.0.2.100' >/run/udhcpd.conf
  printf 'option %s\n' 'subnet 255.255.255.0' "$@" >>/run/udhcpd.conf
  nsenter --net=/run/office busybox udhcpd -f /run/udhcpd.conf >&2 &
  server=$!
  await office grep :0043 /proc/net/udp
}

# try prints the exit status and the last message of the join's command.
try() {
  status=0
  sh "$record/start.sh" address "$root" >&2 2>/run/log || status=$?
  echo "$status $(tail -n 1 /run/log)"
}

# lend runs the service until it has started k0s. service_ends waits for its exit.
lend() {
  : >"$root/calls"
  sh "$record/dedicated.sh" run &
  service=$!
  await grep 'start k0sworker' "$root/calls"
}
service_ends() { wait "$service" || echo "status $?"; }

# replug interrupts the carrier, after which the service renews the lease.
replug() {
  office ip link set port0 down
  office ip link set port0 up
}

# event NAME VARIABLE... reports an event as the DHCP client would.
event() {
  name=$1
  shift
  cluster env "$@" sh "$state/events/$name"
}

routes() { cluster ip -4 route | sed 's/ dev .*//'; }
starts() { grep -o '[a-z]*start k0sworker' "$root/calls"; }
host_network() { ip -4 -o address && ip -4 route && ls /sys/class/net; }

mount -t tmpfs -o noexec run /run
mount -t sysfs -o ro sysfs /sys
mkdir -p /run/systemd/system
touch /run/office
unshare --net=/run/office true
office ip link add lan up type bridge
office ip address add 192.0.2.1/24 dev lan
plug 0
eval "$2"
