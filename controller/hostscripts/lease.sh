#!/bin/sh
# Applies the DHCP lease of a dedicated IP, and starts k0s. udhcpc runs this script in the cluster's
# network namespace, under the name of an event; see exec_client in dedicated.sh.
set -f
state=/run/5spot-network link=cluster0
# These variables come from the DHCP server. They are only ever used as arguments, except for lease,
# which udhcpc formats as a number.
address=${ip-}/${mask:-32} router=${router-} staticroutes=${staticroutes-} dns=${dns-}
search=${search-} domain=${domain-} lease=${lease:-3600}
# The routes of the kernel and of the network plugin have a lower metric, so none of them is replaced.
METRIC=1024
# A client without a lease calls this script at least once in this many seconds.
EVENT_INTERVAL=40

# now prints the seconds since the boot, including those in which the host was suspended.
now() { cut -d . -f 1 /proc/uptime; }

# drop_address also makes the kernel drop all routes of the interface.
drop_address() {
  ip -4 address flush dev $link
  rm -f $state/address $state/started
  : >$state/routes
}

set_address() {
  if grep -qsxF "$address" $state/address; then
    return
  fi
  drop_address
  ip address add "$address" broadcast + dev $link || return
  echo "$address" >$state/address
}

# leased_routes prints a destination and a gateway on each line. A default route among the classless
# routes (option 121) overrides the router (option 3).
leased_routes() {
  echo "$staticroutes ${router:+0.0.0.0/0 ${router%% *}}" |
    awk '{ for (i = 1; i < NF; i += 2) if (!seen[$i]++) print $i, $(i + 1) }'
}

# set_routes adds the new routes before it deletes the old ones, so that a renewal drops no packet.
set_routes() {
  if ! leased_routes | grep -q '^0\.0\.0\.0/0 '; then
    echo "The DHCP lease has no router; the routes stay as they are"
    return
  fi
  leased_routes | while read -r destination gateway; do
    if [ "$gateway" = 0.0.0.0 ]; then
      ip route replace "$destination" dev $link metric $METRIC
    else
      ip route replace "$destination" via "$gateway" dev $link metric $METRIC onlink
    fi
  done
  destinations=$(leased_routes | cut -d ' ' -f 1)
  grep -vxF "$destinations" $state/routes | while read -r destination; do
    ip route delete "$destination" dev $link metric $METRIC
  done
  echo "$destinations" >$state/routes
}

# shellcheck disable=SC2086 # lists of words
leased_resolver() {
  printf 'nameserver %s\n' $dns
  printf '%s\n' $search $domain | awk '/^[A-Za-z0-9_.-]+$/ && !seen[$0]++ { list = list " " $0 } END { if (list) print "search" list }'
}

# set_resolver writes in place, because k0s has the file mounted.
set_resolver() {
  if [ "$domain" = bad ]; then # udhcpc's replacement for anything but one valid name
    echo "DHCP option 15 is ignored, because it is not one valid domain; use option 119 for a search list"
    domain=''
  fi
  resolver=$(leased_resolver)
  if [ -z "$dns" ]; then
    echo "The DHCP lease has no name server; the name servers stay as they are"
  elif [ "$resolver" != "$(cat $state/resolv.conf)" ]; then
    echo "$resolver" >$state/resolv.conf
  fi
}

# start_k0s acts once for each address. After a lost lease it restarts k0s, because the address may
# differ and the routes to other Nodes are gone. The job mode keeps it from cancelling a stop.
start_k0s() {
  if [ ! -e $state/for-k0s ] || [ -e $state/started ]; then
    return
  elif [ ! -s $state/routes ] || [ ! -s $state/resolv.conf ]; then
    echo "k0s waits for a lease with a router and a name server"
    return
  fi
  action=start
  if [ -e $state/bound ]; then
    action=restart
  fi
  touch $state/bound $state/started
  systemctl --no-block --job-mode=fail $action k0sworker
}

# lose_lease CAUSE drops the address, if there is one.
lose_lease() {
  if [ -e $state/address ]; then
    echo "The lease of $(cat $state/address) is lost, because $1; the Node is offline until the next lease"
    drop_address
  fi
}

# drop_expired_lease keeps the address while its lease is valid. udhcpc gives up a lease of any length if
# the renewal after a link flap gets no answer within seconds, and then asks for the same address again.
drop_expired_lease() {
  if [ -e $state/address ] && [ $(($(now) + EVENT_INTERVAL)) -lt "$(cat $state/expiry)" ]; then
    echo "The Node keeps $(cat $state/address) until its lease expires"
  else
    lose_lease "no DHCP server has renewed it"
  fi
}

case ${0##*/} in
  bound | renew)
    echo $(($(now) + lease)) >$state/expiry
    set_address || exit
    set_routes
    set_resolver
    start_k0s
    ;;
  nak) lose_lease "the DHCP server has refused to renew it" ;;
  deconfig) drop_expired_lease ;;
  leasefail)
    echo "No DHCP server offers an address"
    drop_expired_lease
    ;;
esac
