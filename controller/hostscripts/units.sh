# shellcheck shell=sh disable=SC2154
# Functions for the units of systemd that a lent host has: the slice with the lowest priority, the
# additions to the service of k0s, the dedicated IP, the protection and the guard.
drop_ins=$units/k0sworker.service.d

# install_slice creates the slice and prints the flags that put the kubelet and its pods into it.
# Agents of all versions recognize pods in kubepods.slice, but a kubelet of the owner needs that name
# itself. The systemd cgroup driver appends ".slice" to the root. The driver is not known before the
# kubelet runs, so both names exist.
install_slice() {
  slice=kubepods.slice
  if owner_has_kubernetes || [ -e "$units/$slice" ] || ! stop_slice $slice; then
    slice=5spot.slice
  fi
  echo "slice $slice" >>"$record/data"
  flush "$record/data"
  tee "$units/$slice" >"$units/$slice.slice" <<UNIT || return 1
[Unit]
Description=Cluster to which 5-Spot has lent this machine
[Slice]
# systemd before 252 ignores the second value.
CPUWeight=1
CPUWeight=idle
IOWeight=1
MemoryAccounting=yes
# The owner and the guard need process IDs, too.
TasksMax=25%
UNIT
  cat >"$drop_ins/10-5spot-priority.conf" <<UNIT || return 1
[Unit]
Wants=$slice.slice
After=$slice.slice
[Service]
Slice=$slice
# Busy pods must not starve the kubelet.
CPUWeight=10000
# Pods inherit this from containerd.
IOSchedulingClass=idle
UNIT
  echo "--cgroup-root=/$slice --kubelet-cgroups=/$slice/k0sworker.service --runtime-cgroups=/$slice/k0sworker.service"
}

# prepare_slice runs before each start of k0s. The kubelet requires its root to have controllers that
# systemd does not manage, such as hugetlb. On cgroup v1, systemd does not set cpu.idle.
prepare_slice() {
  slice=$(recorded slice) top=$root/sys/fs/cgroup
  if [ ! -e "$drop_ins/10-5spot-priority.conf" ]; then
    return
  fi
  if [ -e "$top/cgroup.controllers" ]; then
    echo +cpuset >>"$top/cgroup.subtree_control"
    echo +hugetlb >>"$top/cgroup.subtree_control"
  else
    for hierarchy in "$top"/*/; do
      mkdir -p "$hierarchy$slice" "$hierarchy$slice.slice"
    done
    top=$top/cpu
  fi
  write_existing 2 "$top/$slice/cpu.shares" "$top/$slice.slice/cpu.shares"
  write_existing 1 "$top/$slice/cpu.idle" "$top/$slice.slice/cpu.idle"
} 2>/dev/null

# end_idle gives the slice normal priority once its pods are killed. They need the processor to release
# their memory, and so does k0s to stop, just when the owner starts to use it.
end_idle() {
  for slice in $(recorded slice); do
    write_existing 0 "$root/sys/fs/cgroup/$slice"*/cpu.idle "$root/sys/fs/cgroup/cpu/$slice"*/cpu.idle
  done
}

# remove_cgroup removes a cgroup and those below it. The kernel keeps those with processes.
remove_cgroup() { find "$@" -depth -type d -exec rmdir {} + 2>/dev/null; }

# stop_slice fails if a slice has processes, because systemd would stop them.
stop_slice() {
  top=$root/sys/fs/cgroup
  if [ -e "$top/cgroup.controllers" ]; then
    set -- "$top/$1"
  else
    set -- "$top"/*/"$1"
  fi
  if [ -n "$(find "$@" -name cgroup.procs -exec cat {} + 2>/dev/null)" ]; then
    return 1
  fi
  system systemctl stop "${1##*/}" >&2 2>/dev/null
  remove_cgroup "$@" || true
}

# install_dedicated_ip makes k0s run in the network namespace of dedicated.sh, or not at all.
install_dedicated_ip() {
  cat >"$drop_ins/10-5spot-network.conf" <<UNIT || return 1
[Unit]
Requires=5spot-network.service
After=5spot-network.service
# Waiting would delay the boot. Instead, lease.sh starts k0s when there is an address.
ConditionPathExists=/run/5spot-network/bound
[Service]
NetworkNamespacePath=/run/5spot-network/namespace
# The command that kills the pods after k0s must run even if this file is gone.
BindReadOnlyPaths=-/run/5spot-network/resolv.conf:/etc/resolv.conf
UNIT
  cat >"$units/5spot-network.service" <<UNIT
[Unit]
Description=Network interface of the cluster to which 5-Spot has lent this machine
ConditionPathExists=!$record/leaving
PartOf=k0sworker.service
StartLimitIntervalSec=0
[Service]
ExecStart=/bin/sh $record/dedicated.sh run
ExecStopPost=-/bin/sh $record/dedicated.sh remove
SyslogIdentifier=5spot-network
Restart=on-failure
RestartSec=3
TimeoutStopSec=5
UNIT
}

# remove_dedicated_ip does not stop the service if the owner has replaced k0s, because systemd would
# stop that k0s, too. The service then ends by itself when the record is gone.
remove_dedicated_ip() {
  if [ "$owner" = "$machine" ]; then
    system systemctl stop 5spot-network.service
    system systemctl reset-failed 5spot-network.service
  fi
  rm -f "$units/5spot-network.service"
} 2>/dev/null

# install_protection runs protect.sh before, beside and after k0s. k0s does not start without it, but
# Requires would also restart k0s with it. Pods end with k0s: its next start has another mount
# namespace, and a shutdown would wait 90 s for them.
install_protection() {
  cat >"$drop_ins/10-5spot-protect.conf" <<UNIT || return 1
[Unit]
Wants=5spot-protect.service
After=5spot-protect.service
[Service]
ExecStartPre=/bin/sh $record/protect.sh before-k0s
ExecStopPost=-/bin/sh $record/protect.sh kill-pods
UNIT
  cat >"$units/5spot-protect.service" <<UNIT
[Unit]
Description=Protects the networks and settings of this machine from the cluster of 5-Spot
ConditionPathExists=!$record/leaving
PartOf=k0sworker.service
[Service]
ExecStartPre=/bin/sh $record/protect.sh once
ExecStart=/bin/sh $record/protect.sh repeat
ExecStopPost=-/bin/sh $record/protect.sh stopped
$(recorded slice | sed 's/^/Slice=/')
SyslogIdentifier=5spot-protect
Restart=always
RestartSec=3
TimeoutStopSec=15
UNIT
}

stop_protection() { system systemctl stop 5spot-protect.service 2>/dev/null; }

# show_plugins lets the host see the CNI programs of the cluster behind its own, because Cilium runs
# helpers from there in the mount namespace of the host. What the owner writes stays on the disk.
show_plugins() {
  plugins=$root/opt/cni/bin copy=$record/private/opt/cni/bin work=$root/opt/cni/.5spot
  if ! plugins_are_shown; then
    mkdir -p "$plugins" "$copy" "$work"
    system mount -t overlay -o "lowerdir=$copy,upperdir=$plugins,workdir=$work" 5spot "$plugins"
  fi
}

plugins_are_shown() { grep -qs '^5spot [^ ]* overlay ' "$root/proc/mounts"; }

# hide_plugins undoes that. It deletes the work directory of the overlay, and the device files by
# which that marks deleted files.
hide_plugins() {
  if plugins_are_shown; then
    system umount -l "$root/opt/cni/bin" || return
  fi
  if [ -d "$root/opt/cni/.5spot" ]; then
    find "$root/opt/cni/bin/" -xdev -type c -exec rm {} +
    remove_tree "$root/opt/cni/.5spot"
  fi
}

install_guard() {
  cat >"$drop_ins/10-5spot.conf" <<UNIT || return 1
[Unit]
ConditionPathExists=!$record/leaving
[Service]
ExecCondition=/bin/sh $record/guard.sh before-k0s
UNIT
  cat >"$units/5spot-guard.service" <<UNIT || return 1
[Unit]
Description=Removes the cluster of 5-Spot from this machine when its Node is gone
[Service]
ExecStart=/bin/sh $record/guard.sh watch
SyslogIdentifier=5spot-guard
Restart=on-failure
RestartSec=30
TimeoutStopSec=5
[Install]
WantedBy=multi-user.target
UNIT
  system systemctl --quiet enable 5spot-guard.service || return 1
  system systemctl restart 5spot-guard.service
}

# remove_units is part of every clean-up, so it also does the last work of 5spot-protect.service.
remove_units() {
  clean_saved_rules
  hide_plugins
  if [ -n "$(recorded mac)" ]; then
    remove_dedicated_ip
  fi
  if [ "$owner" = "$machine" ] && $installed; then
    each_pod_cgroup remove_cgroup
  fi
  for slice in $(recorded slice); do
    stop_slice "$slice"
    stop_slice "$slice.slice"
    rm -f "$units/$slice" "$units/$slice.slice"
  done
  rm -f "$drop_ins/10-5spot.conf" "$drop_ins"/10-5spot-*.conf "$units/5spot-protect.service"
}
