#!/bin/sh
# Keeps the cluster from changing how the host works for its owner. k0s, the kubelet and kube-router
# change settings whenever they start, and the owner can reload the firewall or connect another
# network at any time. So 5spot-protect.service runs this before k0s, and beside it, within
# 10 seconds of any change.
# Usage: protect.sh once|repeat|stopped|check|before-k0s|kill-pods [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2154
here=${0%/*} root=${2-}
. "$here/clean.sh"
. "$here/files.sh"
. "$here/network.sh"
. "$here/units.sh"
. "$here/resolver.sh"
. "$here/nftables.sh"
. "$here/forwarding.sh"
. "$here/reload.sh"
machine=$(recorded machine) isolation=$(recorded isolation) mounts=$(recorded mounts) api=$(recorded api)
networks=$record/private/etc/cni/net.d
read_unit

# copy_shown_files copies the user's files in hidden directories for k0s; see show_user_files.
copy_shown_files() {
  recorded shown | while IFS= read -r file; do
    if [ -f "$root$file" ] && [ ! -e "$record/private/shown$file" ]; then
      copy_file "$(resolved "$root$file")" "$record/private/shown$file"
    fi
  done
}

# record_first_start notes what the files and commands of the user have set up for the cluster.
record_first_start() {
  if [ -e "$record/first-start" ]; then
    return
  fi
  copy_shown_files
  if [ "$isolation" = Full ]; then
    {
      recorded file | grep ^/etc/cni/
      new_cni_files | grep -v '[.]5spot$' | cut -c "$((${#root} + 1))-"
    } | copy_files "$root" "$record/private"
  fi
  grep -sH . "$root/proc/sys/kernel/panic" "$root/proc/sys/kernel/panic_on_oops" >"$record/first-start"
}

# new_cni_files prints those since the join, also if mv or tar has kept their times. BusyBox lacks -cnewer.
new_cni_files() {
  find "$root/etc/cni/" -cnewer "$record/settings" || find "$root/etc/cni/" -newer "$record/settings"
} 2>/dev/null

# copy_cni_files copies the CNI files of the host to the cluster whenever they have changed. With Full
# it leaves out the networks, because pods on one of the owner would be outside the firewall.
copy_cni_files() {
  listing=$(ls -lnLR "$root/etc/cni" "$root/opt/cni" 2>/dev/null)
  if [ "$listing" = "$(cat "$record/cni" 2>/dev/null)" ]; then
    return
  fi
  for directory in /etc/cni /opt/cni; do
    if [ -d "$root$directory" ] && [ "$isolation:$directory" != Full:/etc/cni ]; then
      cp -fpuLR "$root$directory/." "$record/private$directory"
    fi
  done
  printf '%s\n' "$listing" >"$record/cni"
}

# needs_plugins_on_host reports whether the network of the cluster may run a helper on the host.
needs_plugins_on_host() {
  [ "$mounts:${isolation:-Mounts}" = private:Mounts ] && [ ! -e "$networks/10-kuberouter.conflist" ]
}

# report_networks logs the CNI networks that the firewall does not cover, whenever they change.
report_networks() {
  others=$(grep -sL '"kube-bridge"' "$networks"/*.conf "$networks"/*.conflist "$networks"/*.json | sed 's|.*/||' | tr '[:cntrl:]' ' ')
  if [ -n "$others" ] && [ "$others" != "${reported-}" ]; then
    printf '<4>spec.hostIsolation Full does not hold: pods can reach the VPN, containers and servers of this machine from the network in %s\n' "${others% }"
  fi
  reported=$others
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

# keep_bridges adds bridge_rule, unless the firewall has seen bridged frames before the join. In a
# chain that iptables cannot read, it could neither find nor delete that rule again. It moves the rule to
# the end if it hides one for icc=false, which Docker before 28 appends.
keep_bridges() {
  for program in iptables ip6tables; do
    if was_on net/bridge/bridge-nf-call-$program; then
      continue
    fi
    chain=$(system $program --wait -S FORWARD 2>/dev/null) || continue
    if ! bridge_rule $program -C >/dev/null 2>&1; then
      bridge_rule $program -A
      remove_stored_bridge_rule $program
    elif printf '%s\n' "$chain" | sed -n '/--comment by-5spot -j ACCEPT$/,$p' | has_icc_rule; then
      bridge_rule $program -A
      bridge_rule $program -D # deletes the first of the two
    fi
  done
}

# prevent_reboot undoes the settings by which the kubelet reboots the host after an oops of the kernel,
# except those from before its first start.
prevent_reboot() {
  if ! grep -qsx 10 "$root/proc/sys/kernel/panic" || owner_runs_kubernetes; then
    return
  fi
  for kubelets in kernel/panic_on_oops=1 kernel/panic=10; do
    if is_new first-start "$root/proc/sys/${kubelets%=*}:${kubelets#*=}"; then
      restore_settings $kubelets
    fi
  done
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

# keep_pods_routed turns forwarding on again after "sysctl --system" on a hardened host. It requires the
# loaded rule of closed_without_nat. The list "cut-off" has the interfaces for which the owner has turned
# forwarding off, until a boot.
keep_pods_routed() {
  forwarding=$root/proc/sys/net/ipv4/conf/all/forwarding
  if [ ! -d "$root/sys/class/net/kube-bridge" ]; then
    rm -f "$record/cut-off"
  elif grep -qsx 0 "$forwarding" && forwards_only_for_k0s ipv4; then
    ls "$root/sys/class/net" >"$record/cut-off"
    echo 1 >"$forwarding"
  fi
}

# protect fails if pods could reach the networks of the owner.
protect() {
  if ! needs_plugins_on_host; then
    hide_plugins
  fi
  if [ "$mounts" = private ]; then
    copy_cni_files
  fi
  prevent_reboot
  if has_own_network; then
    return 0
  fi
  if ! was_on net/ipv6/conf/all/forwarding; then
    keep_advertisements
  fi
  keep_bridges
  if [ -n "$(recorded owner)" ]; then
    keep_forwarding # before kube-router restarts, and would put its rule first
  fi
  keep_cluster_rules
  if [ "$isolation" = Full ]; then
    report_networks
    free_port
    keep_firewall || return
    keep_pods_routed
  fi
  return 0
}

once() {
  record_first_start
  remember_servers
  if ! has_own_network; then
    keep_docker_policies
  fi
  protect || return
  clean_saved_rules
  if needs_plugins_on_host; then
    show_plugins
  fi
  return 0
}

# monitor_links prints each change of an interface. It starts again when the time limit ends it (124).
monitor_links() {
  status=124
  while [ $status = 124 ]; do
    system ip -oneline monitor link
    status=$?
  done
}

# quiet_ports turns IPv6 off on the host's end of each pod's interface, which as a port of a bridge
# needs none. It would get a link-local address after a second or two, and for each new or removed
# address Chromium aborts its requests.
quiet_ports() {
  monitor_links | while read -r _ link rest; do
    case $rest in *" master kube-bridge "*) write_existing 1 "$root/proc/sys/net/ipv6/conf/${link%%[@:]*}/disable_ipv6" ;; esac
  done
} 2>/dev/null

# repeat is normally stopped by the clean-up, but not if the owner has replaced k0s with another one.
repeat() {
  if ! has_own_network; then
    quiet_ports &
  fi
  while system sleep 9; do
    if [ ! -d "$record" ]; then
      remove_own_rules
      return 0
    fi
    protect
    follow_name_servers
    clean_saved_rules
  done
}

# stopped removes the pairs of forwarding.sh. Without repeat, they would hide the rules that the owner appends.
# Saved rules come first, because those of nft are compared with the kernel's.
stopped() {
  clean_saved_rules
  remove_forward_rules "$PAIRS"
}

# before_k0s fails without the protection. If k0s has a network namespace, this runs there. It removes
# the cgroups of the pods that ended with k0s, as soon as they are empty, because the kubelet would
# wait six seconds for each container.
before_k0s() {
  system systemctl --quiet is-active 5spot-protect.service || return
  if has_own_network && [ "$isolation" = Full ]; then
    close_nfs || return
  fi
  for _ in $(seq 25); do
    each_pod_cgroup remove_cgroup
    if [ -z "$(each_pod_cgroup echo)" ]; then
      break
    fi
    system sleep 0.2
  done
  return 0
}

after_k0s() {
  if read_unit; then
    kill_pods
  fi
}

case $1 in
  once) once ;;
  repeat) repeat ;;
  stopped) stopped ;;
  check) firewall | system nft -c -f /dev/stdin ;;
  before-k0s) before_k0s ;;
  kill-pods) after_k0s ;;
esac
