#!/bin/sh
# Gives k0s a network namespace with a macvlan interface on the host's uplink, for
# spec.hostNetworking: Dedicated. The DHCP client runs in that namespace and calls lease.sh.
# Usage: dedicated.sh try|run|remove
#   try     gets a lease once; on failure, prints the cause and exits with its status
#   run     keeps the interface and the lease while the host is lent (5spot-network.service)
#   remove  removes the interface and the namespace
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
NO_LEASE=85 NO_DHCP_CLIENT=86 NO_UPLINK=87 NO_ROUTER=88 NO_NAME_SERVER=89 OLD_SYSTEMD=90 NO_MACVLAN=91
here=${0%/*} state=/run/5spot-network link=cluster0
mac=$(sed -n 's/^mac //p' "$here/data")

inside() { nsenter --net=$state/namespace "$@"; }

# is_wired NAME reports whether an interface is Ethernet or a bridge, and neither a VPN nor Wi-Fi.
is_wired() {
  device=/sys/class/net/$1
  grep -qsx 1 "$device/type" && [ ! -e "$device/tun_flags" ] && [ ! -e "$device/phy80211" ]
}

# uplink prints the first wired interface that has a default route and a carrier.
uplink() {
  for name in $(ip -4 route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'); do
    if is_wired "$name" && grep -qsx 1 "/sys/class/net/$name/carrier"; then
      echo "$name"
      return
    fi
  done
  return 1
}

# create UPLINK creates the interface directly in the namespace, so that the host never has it.
create() {
  remove
  mkdir $state || return
  touch $state/namespace $state/resolv.conf $state/routes
  chmod 644 $state/resolv.conf
  unshare --net=$state/namespace true || return
  ip link add link "$1" name $link address "$mac" netns $state/namespace type macvlan mode bridge || return
  inside ip link set lo up
  inside ip link set $link up
}

remove() {
  inside ip link delete $link
  umount --lazy $state/namespace
  rm -rf $state
} 2>/dev/null

# exec_client OPTION... replaces the calling subshell with the DHCP client. /var and /run may be
# mounted with noexec, so the client runs "sh EVENT", where each EVENT is a link to lease.sh.
exec_client() {
  mkdir $state/events
  cd $state/events || exit
  for event in bound renew nak deconfig leasefail; do
    ln -s "$here/lease.sh" $event
  done
  exec nsenter --net=$state/namespace busybox udhcpc -f -i $link -s /bin/sh -O search -O staticroutes "$@"
} </dev/null >&2

# fail STATUS CAUSE ends the script.
fail() {
  echo "$2"
  exit "$1"
}

try() {
  trap remove EXIT
  version=$(systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
  if [ ! -d /run/systemd/system ] || [ "${version:-0}" -lt 242 ]; then
    fail $OLD_SYSTEMD "a dedicated IP needs systemd 242 or later"
  elif ! busybox --list | grep -qx udhcpc; then
    fail $NO_DHCP_CLIENT "a dedicated IP needs udhcpc; install the package busybox"
  elif ! parent=$(uplink); then
    fail $NO_UPLINK "no wired interface has a carrier and a default route; Wi-Fi cannot carry a dedicated IP"
  elif ! error=$(create "$parent" 2>&1); then
    fail $NO_MACVLAN "no macvlan interface can be added to $parent: $error"
  fi
  (exec_client -n -q -t 10 -T 2)
  if [ ! -e $state/address ]; then
    fail $NO_LEASE "$mac on $parent gets no DHCP lease; the switch port and the DHCP server must allow this MAC address"
  elif ! inside ip -4 route show default | grep -q .; then
    fail $NO_ROUTER "the DHCP lease for $mac on $parent has no router"
  elif [ ! -s $state/resolv.conf ]; then
    fail $NO_NAME_SERVER "the DHCP lease for $mac on $parent has no name server"
  fi
}

# spare_bridges loads the module that k0s would load, which makes iptables filter the bridges of
# every namespace, and turns that off again for the owner's bridges.
spare_bridges() {
  if [ ! -d /proc/sys/net/bridge ] && modprobe br_netfilter; then
    echo 0 | tee /proc/sys/net/bridge/bridge-nf-call-*tables >/dev/null
  fi
}

# keep_resolver mounts resolv.conf for k0s again. The kernel drops that mount whenever NetworkManager
# or systemd-resolved replaces the host's file. Once the process is named k0s, it has left the host's
# mount namespace.
keep_resolver() {
  pid=$(systemctl show --value --property=MainPID k0sworker)
  if grep -qsx k0s "/proc/$pid/comm" && ! nsenter --target "$pid" --mount test /etc/resolv.conf -ef $state/resolv.conf; then
    nsenter --target "$pid" --mount mount --bind -o ro $state/resolv.conf /etc/resolv.conf
  fi
}

# changes prints a text that differs after each suspend and each loss of the carrier.
changes() { grep -hs . /sys/power/suspend_stats/success "/sys/class/net/$parent/carrier_changes"; }

# follow_uplink renews the lease after such a change. The client's clock stands still during a
# suspend, so the lease may have expired unnoticed.
follow_uplink() {
  if [ "$(changes)" = "$seen" ] || ! current=$(uplink); then
    return
  elif [ "$current" != "$parent" ]; then
    fail 1 "The uplink has changed from $parent to $current"
  fi
  seen=$(changes)
  kill -USR1 "$client"
}

await_uplink() {
  if ! uplink >/dev/null; then
    echo "Waiting for a wired interface with a carrier and a default route"
  fi
  until parent=$(uplink); do
    sleep 2
    if [ ! -e "$0" ]; then
      exit 0
    fi
  done
}

# run fails if the DHCP client or the uplink is gone, for example with an unplugged dock. systemd then
# restarts this service and k0s. It ends normally when the clean-up has removed this file.
run() {
  await_uplink
  spare_bridges
  create "$parent" || return
  touch $state/for-k0s
  seen=$(changes)
  exec_client &
  client=$!
  while sleep 5 && [ -e "$0" ]; do
    if ! inside ip link show $link >/dev/null; then
      fail 1 "The interface on $parent is gone"
    elif ! kill -0 $client; then
      fail 1 "The DHCP client has exited"
    fi
    follow_uplink
    keep_resolver
  done
  remove
}

case $1 in
  try) try ;;
  run) run ;;
  remove) remove ;;
esac
