# shellcheck shell=sh disable=SC2154
# Functions for the units of systemd that a lent host has: the slice with the lowest priority, the
# additions to the service of k0s, and the guard.
drop_ins=$units/k0sworker.service.d

# install_slice creates the slice and prints the flags that put the kubelet and its pods into it.
# Agents of all versions recognize pods in kubepods.slice, but a kubelet of the owner needs that name
# itself. The systemd cgroup driver appends ".slice" to the root. The driver is not known before the
# kubelet runs, so both names exist.
install_slice() {
  slice=kubepods.slice
  ! owner_has_kubernetes && [ ! -e "$units/$slice" ] && stop_slice $slice || slice=5spot.slice
  echo "slice $slice" >>"$record/data"
  tee "$units/$slice" >"$units/$slice.slice" <<UNIT || return 1
[Unit]
Description=Cluster to which 5-Spot has lent this machine
[Slice]
# systemd before 252 ignores the second value.
CPUWeight=1
CPUWeight=idle
IOWeight=1
MemoryAccounting=yes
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
  [ -e "$drop_ins/10-5spot-priority.conf" ] || return 0
  if [ -e "$top/cgroup.controllers" ]; then
    for controller in cpuset hugetlb; do echo +$controller >>"$top/cgroup.subtree_control"; done
  else
    for hierarchy in "$top"/*/; do mkdir -p "$hierarchy$slice" "$hierarchy$slice.slice"; done
    top=$top/cpu
  fi
  for group in "$top/$slice" "$top/$slice.slice"; do
    [ ! -e "$group/cpu.shares" ] || echo 2 >"$group/cpu.shares"
    [ ! -e "$group/cpu.idle" ] || echo 1 >"$group/cpu.idle"
  done
} 2>/dev/null

# end_idle gives the slice normal priority once its pods are killed. They need the processor to release
# their memory, and so does k0s to stop, just when the owner starts to use it.
end_idle() {
  for slice in $(recorded slice); do
    for file in "$root/sys/fs/cgroup/$slice"*/cpu.idle "$root/sys/fs/cgroup/cpu/$slice"*/cpu.idle; do
      [ ! -e "$file" ] || echo 0 >"$file"
    done
  done
}

# remove_cgroup removes a cgroup and those below it. The kernel keeps those with processes.
remove_cgroup() { find "$@" -depth -type d -exec rmdir {} + 2>/dev/null; }

# stop_slice fails if a slice has processes, because systemd would stop them.
stop_slice() {
  top=$root/sys/fs/cgroup
  if [ -e "$top/cgroup.controllers" ]; then set -- "$top/$1"; else set -- "$top"/*/"$1"; fi
  [ -z "$(find "$@" -name cgroup.procs -exec cat {} + 2>/dev/null)" ] || return 1
  system systemctl stop "${1##*/}" >&2 2>/dev/null
  remove_cgroup "$@" || true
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
  system systemctl --quiet enable 5spot-guard.service && system systemctl restart 5spot-guard.service
}

remove_units() {
  [ "$owner" != "$machine" ] || ! $installed || each_pod_cgroup remove_cgroup
  for slice in $(recorded slice); do
    stop_slice "$slice"
    stop_slice "$slice.slice"
    rm -f "$units/$slice" "$units/$slice.slice"
  done
  rm -f "$drop_ins/10-5spot.conf" "$drop_ins/10-5spot-priority.conf"
}

# remove_guard is the last step of a clean-up. A guard that runs the clean-up itself ends afterwards.
remove_guard() {
  [ -n "${in_guard-}" ] || system systemctl stop 5spot-guard.service 2>/dev/null
  rm -rf "$units/multi-user.target.wants/5spot-guard.service" "$units/5spot-guard.service" "$record/data" "$record"
  system systemctl daemon-reload
  system systemctl reset-failed k0sworker.service 5spot-guard.service 2>/dev/null || true
}
