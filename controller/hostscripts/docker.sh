# shellcheck shell=sh disable=SC2154
# The functions of network.sh for a Docker that starts during a loan. It finds forwarding and the bridge
# filter turned on by k0s, and so omits steps that protect the owner.

# docker_settings prints the configuration of dockerd and the arguments with which it runs.
docker_settings() {
  cat "$root/etc/docker/daemon.json" "$root/var/snap/docker/current/config/daemon.json"
  system systemctl show --property=ExecStart docker.service
  grep -lx dockerd "$root"/proc/[0-9]*/comm | while IFS= read -r file; do
    tr '\000' ' ' <"${file%/*}/cmdline"
  done
} 2>/dev/null

# docker_may_drop PROGRAM reports whether the owner lets Docker set the policy of the chain FORWARD.
# Docker has an option with the name of each program, iptables and ip6tables.
docker_may_drop() {
  in_file="\"ip-forward-no-drop\" *: *true|\"($1|ip-forward)\" *: *false"
  as_flag="--ip-forward-no-drop( |=true|\$)|--($1|ip-forward)=false"
  ! docker_settings | tr '\n\t\r' '   ' | grep -qE -e "$in_file" -e "$as_flag"
}

has_drop_policy() { system "$1" --wait -S FORWARD | grep -qx -e '-P FORWARD DROP'; }

# set_docker_policy PROGRAM sets the policy that Docker omits if it finds forwarding turned on. Without it,
# the LAN could reach the owner's containers and VPN.
set_docker_policy() {
  if ! docker_may_drop "$1" || has_drop_policy "$1"; then
    return 0
  fi
  system "$1" --wait -P FORWARD DROP || return
  system logger -t 5spot-guard "The FORWARD policy of $1 is DROP until the next boot, because a Docker that starts after k0s omits that. If that cuts off a VM, run: sudo $1 -P FORWARD ACCEPT"
}

# drop_for_docker FAMILY PROGRAM sets that policy if Docker has first needed forwarding during the loan.
drop_for_docker() {
  if was_off "net/$1/conf/all/forwarding" && system "$2" --wait -S DOCKER >/dev/null 2>&1; then
    set_docker_policy "$2"
  fi
}

# docker_policies prints "FAMILY PROGRAM" for each policy DROP that a host with Docker has.
docker_policies() {
  if [ ! -d "$root/sys/class/net/docker0" ]; then
    return
  fi
  if has_drop_policy iptables; then
    echo ipv4 iptables
  fi
  if has_drop_policy ip6tables; then
    echo ipv6 ip6tables
  fi
}

# keep_docker_policies restores those of the join after a boot, unless Docker has started before k0s.
keep_docker_policies() {
  while read -r family program; do
    if grep -qsx 0 "$root/proc/sys/net/$family/conf/all/forwarding"; then
      set_docker_policy "$program"
    fi
  done <"$record/docker-drops"
}

# has_icc_rule reports whether the output of iptables -S in its input has the rule of a network with
# icc=false. That is "-A FORWARD -i BRIDGE -o BRIDGE -j DROP", and from Docker 28 in DOCKER-FORWARD. On
# an interface that is no bridge, the same rule separates the peers of a VPN or a hotspot.
has_icc_rule() {
  awk '/^-A (DOCKER-)?FORWARD -i [^ ]+ -o [^ ]+ -j DROP$/ && $4 == $6 { print $4 }' | has_bridge
}

# has_bridge reports whether one of the interfaces in its input is a bridge.
has_bridge() {
  while read -r link; do
    if [ -d "$root/sys/class/net/$link/bridge" ]; then
      return 0
    fi
  done
  return 1
}

# docker_has_ipv6_network reports whether Docker has an IPv6 rule for an interface. Its chains exist
# without such a network, too, and the rules in DOCKER-USER are the owner's.
docker_has_ipv6_network() {
  system ip6tables --wait -S 2>/dev/null | grep -v '^-A DOCKER-USER ' | grep -q '^-A DOCKER.* -[io] '
}

has_new_docker_bridge() { [ -d "$root/sys/class/net/docker0" ] && is_new links docker0; }

# has_new_ipv6_bridge reports whether a new bridge has a global IPv6 address (scope 00).
has_new_ipv6_bridge() {
  while read -r _ _ _ scope _ link; do
    if [ "$scope" = 00 ] && [ -d "$root/sys/class/net/$link/bridge" ] && is_new links "$link"; then
      return 0
    fi
  done <"$root/proc/net/if_inet6"
  return 1
} 2>/dev/null

# restore_for_new_bridges leaves forwarding as Docker, Podman or libvirt would have set it without the loan.
# They turn it on for IPv6 only for an IPv6 network. From version 28, Docker then also sets its policy.
# Earlier versions set that policy themselves, even if forwarding is on.
# shellcheck disable=SC2086 # a list of settings
restore_for_new_bridges() {
  if has_new_docker_bridge; then
    drop_for_docker ipv4 iptables
  fi
  if docker_has_ipv6_network; then
    drop_for_docker ipv6 ip6tables
  elif ! has_new_ipv6_bridge; then
    restore_forwarding $IPV6_ROUTER_SETTINGS
  fi
}
