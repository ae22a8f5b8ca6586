# shellcheck shell=sh disable=SC2154,SC2034,SC2030,SC2031
# Functions that remove the child cluster from a workstation: first its kubelet and its pods, then
# k0s, then what both leave behind. The clean-up command of a RemoteMachine, guard.sh and join.sh
# use them. See common.sh for the rules of quoting.
#
# The record has files.sh, network.sh and units.sh of the version that the host has joined with. So
# the functions by which these files and this one call each other keep their names.

# in_sandboxes PATTERN prints the matches in the database of containerd.
in_sandboxes() { tr "\000" "\n" <"$sandboxes" | grep -aoE "$1" | sort -u; } 2>/dev/null

# uninstall_agent tries again, because systemd can be slow to answer during a boot. If the
# program is deleted or blocked, its files stay, but systemd must not restart it every second.
uninstall_agent() {
  agent=$root/usr/local/bin/5spot-reclaim-agent
  for _ in 1 2 3; do
    if [ ! -x "$agent" ] || limit 60 "$agent" uninstall; then
      break
    fi
  done
  if [ -e "$root/var/lib/5spot-reclaim-agent/installed.json" ]; then
    system systemctl disable --now 5spot-reclaim-agent
  fi
}

# remove_pod_networks removes the network namespaces of pods that ran without a mount namespace. The
# database also has text that the authors of pods have chosen, so those from before the join stay.
remove_pod_networks() {
  for namespace in $(in_sandboxes "/run/netns/cni-[0-9a-z-]{1,36}"); do
    if [ -e "$root$namespace" ] && ! grep -qsxF "$namespace" "$record/paths"; then
      system umount -l "$root$namespace"
      rm -f "$root$namespace"
    fi
  done
}

# mounts_in prints the mounts at and below the directories on its input. The first is the data
# directory, which itself can be a disk for k0s.
mounts_in() {
  IFS= read -r first || return 0
  mounts_at "$root$first" | grep -vxF "$(mount_name "$root$first")"
  while IFS= read -r directory; do
    mounts_at "$root$directory" | grep -vxF "$(mount_name "$root$first")"
  done
}

# mounts_in_k0s prints the mounts through which k0s reset would delete, the innermost first.
mounts_in_k0s() { printf "%s\n" "${data_dir#"$root"}" ${kubelet_option:+"$kubelet_option"} /run/k0s | mounts_in | sort -r; }

# unmount_volumes fails if a mount remains.
unmount_volumes() {
  mounts_in_k0s | sed "s/[\]/&0/g" | while IFS= read -r point; do
    system umount -l "$(printf %b "$point")" 2>/dev/null
  done
  remaining=$(mounts_in_k0s | head -n 1)
  if [ -n "$remaining" ]; then
    printf "k0s is not reset, because that would delete the files in %s; unmount it\n" "$remaining" >&2
    return 1
  fi
}

# reset_path DIRECTORY prints the path that k0s reset deletes. That is the target of a symbolic link
# only if the join has found no foreign files in it.
reset_path() {
  path=$(resolved "$1")
  if ! grep -qsxF "directory ${path#"$root"}" "$record/data"; then
    path=$1
  fi
  printf "%s\n" "${path#"$root"}"
}

# remove_service deletes the service of k0s, without the help of k0s.
remove_service() { rm -f "$units/multi-user.target.wants/k0sworker.service" "$unit"; }

remove_credential() { rm -f "$data_dir/kubelet.conf" "$kubelet_dir"/pki/kubelet-client-*; }

# k0s_is_broken STATUS reports whether the program k0s is unusable, given the status of a call. That
# is 126 if it is not executable, 127 if it is deleted, and higher if it crashes because it is cut
# short. An empty file exits with 0.
k0s_is_broken() { [ "$1" -ge 126 ] || [ ! -s "$(command -v "$k0s")" ]; }

k0s_runs() { grep -qs " /run/k0s/status.sock$" "$root/proc/net/unix"; }

# may_remove_without_k0s reports whether the clean-up may do the work of a broken k0s. With a record,
# restore_files deletes the directories of k0s afterwards. Without one, only a service may go whose
# data is gone already, as after a rollback of /etc.
may_remove_without_k0s() {
  if k0s_runs; then
    return 1
  fi
  has_record || [ ! -e "$data_dir/kubelet.conf" ]
}

# reset_k0s deletes the service and the directories of k0s, and fails if it is still installed.
reset_k0s() {
  if owner_has_k0s_controller; then
    # k0s reset would also uninstall the controller, which the owner has installed since the join.
    remove_service
    remove_credential
    return
  fi
  unmount_volumes || return 1
  if [ "$(recorded mounts)" != private ]; then
    remove_pod_networks
  fi
  # If k0s reset finds a sandbox, it removes every network namespace of the host.
  rm -f "$sandboxes"
  set -- "--data-dir=$(reset_path "$data_dir")"
  if [ -n "$kubelet_option" ]; then
    set -- "$@" "--kubelet-root-dir=$(reset_path "$kubelet_dir")"
  fi
  # k0s reset deletes users such as etcd, although a worker creates none.
  stubs=$root/run/5spot-reset
  mkdir -p "$stubs"
  ln -sf /bin/true "$stubs/userdel" || return 1
  limit 180 env PATH="$stubs:$PATH" "$k0s" reset "$@"
  reset_status=$?
  rm -rf "$stubs"
  if k0s_is_broken $reset_status && may_remove_without_k0s; then
    remove_service
    remove_credential
    rm -rf "$root/run/k0s"
  fi
  [ ! -e "$unit" ] && [ ! -e "$data_dir/kubelet.conf" ]
}

has_record() { grep -qsxF "machine $machine" "$record/data"; }

# is_lent_elsewhere reports whether the record names another namespace or cluster. Machines of two
# teams can have the same name and the same host.
is_lent_elsewhere() { [ -n "${cluster-}" ] && recorded cluster | grep -qvxF "$cluster"; }

# shellcheck source=/dev/null
load_record() {
  here=$record
  . "$record/files.sh"
  . "$record/network.sh"
  . "$record/units.sh"
}

# lock_record waits for another clean-up. The calling subshell holds the lock until it ends.
lock_record() {
  if command -v flock >/dev/null; then
    exec 9<"$record"
    limit 300 flock 9 || exit 1
  fi
}

# begin_restore marks a clean-up on the disk, so that guard.sh completes it after a power cut. It
# fails if another one has left nothing to do.
begin_restore() {
  lock_record
  has_record || return 1
  touch "$record/leaving"
  if [ -s "$unit" ]; then
    cp "$unit" "$record/unit"
  elif [ ! -L "$unit" ]; then # a power cut has emptied it; a link is a mask of the owner
    remove_service
  fi
  flush "$record" "$record/leaving" "$record/unit"
  load_record
}

# changed_paths prints the paths below which a loan changes files.
changed_paths() {
  printf "%s\n" etc opt var/lib var/log
  recorded directory
  recorded program
  cut -d " " -f 3- "$record/replaced" 2>/dev/null
}

# changed_disks prints the mount points of those paths.
changed_disks() {
  changed_paths | while IFS= read -r path; do
    disk_of "$path"
  done | sort -u
}

sync_changed_disks() { changed_disks | tr "\n" "\000" | limit 60 xargs -0 sync -f; }

# delete_record also deletes the unit of the guard, which runs from the record. The file "data" goes
# first, because a record without it is ignored.
delete_record() {
  rm -f "$units/multi-user.target.wants/5spot-guard.service" "$units/5spot-guard.service"
  rm -rf "$record/data" "$record"
}

# remove_guard is the last step of a clean-up. A guard that runs the clean-up itself ends afterwards.
remove_guard() {
  if [ -z "${in_guard-}" ]; then
    system systemctl stop 5spot-guard.service 2>/dev/null
  fi
  delete_record
  system systemctl daemon-reload
  system systemctl reset-failed k0sworker.service 5spot-guard.service 5spot-protect.service 2>/dev/null || true
}

# postpone_restore LINES logs the files that cannot be restored yet, and lists them in the record.
# The guard and the next join try them again. The list gets its name once it is on the disk.
postpone_restore() {
  printf "%s\n" "$1" | sed "s/^[^ ]* [^ ]* /This file cannot be restored yet: /" | logger -s -t 5spot-join
  printf "%s\n" "$1" >"$record/unrestored-new" || return
  flush "$record/unrestored-new"
  mv "$record/unrestored-new" "$record/unrestored"
}

# finish_restore LINES ends a clean-up. LINES names the files that it could not restore, each as
# "AGE CHECKSUM PATH". With such files, it keeps the record and fails. Otherwise it deletes the record.
# It first writes the restored host to the disks, so that a clean-up can follow any power cut. A disk
# that hangs does not block that: restore_copy has already checked each file whose backup is in the record.
finish_restore() {
  rm -rf "$record/private"
  sync_changed_disks
  if [ -n "$1" ]; then
    postpone_restore "$1"
    return 1
  fi
  remove_guard
}

# restore_host removes what the record shows to be new. The settings of the network come before the
# firewall, whose rules keep the LAN from 127.0.0.1 while route_localnet is set.
restore_host() {
  begin_restore || return 0
  # restore_rest and restore_files put the lines for finish_restore into this variable.
  unrestored=""
  if [ -e "$record/unrestored" ]; then # a repetition would undo what the owner has changed since
    restore_rest || return 1
    finish_restore "$unrestored"
    return
  fi
  end_idle
  if $installed; then
    stop_k0s
  fi
  uninstall_agent
  remove_token
  if $installed; then
    remove_pod_files
    restore_network
    restore_firewall
    reset_k0s || return 1
  fi
  remove_units
  restore_files
  finish_restore "$unrestored"
}

# leave_other_k0s removes only the units and the files of the join, if there is a record of it.
leave_other_k0s() {
  echo "k0s on this host belongs to ${owner:-its owner}, not to Machine $machine: it is not removed" >&2
  has_record || return 0
  load_record
  remove_units
  unrestored=""
  if [ -s "$record/replaced" ]; then
    unrestored=$(restore_replaced)
  fi
  finish_restore "$unrestored"
}

# clean_up restores the host to its state before it joined, and fails if k0s remains. It removes only
# a k0s that was installed for this Machine: the owner can have a k0s worker, and several Machines
# can have the same address. A host that joined under an earlier version has no record.
clean_up() (
  if is_lent_elsewhere; then
    echo "This host is lent to $(recorded cluster), not to $cluster: nothing is removed" >&2
    return 0
  fi
  # While only files remain to be restored, the k0s of this loan is gone, and any other is not ours.
  installed=true
  if ! read_unit || [ -z "$words" ] || [ -e "$record/unrestored" ]; then
    installed=false
    owner=$(recorded machine)
    owner=${owner:-$machine}
  fi
  if [ "$owner" != "$machine" ]; then
    leave_other_k0s
    return
  fi
  if $installed; then
    kill_kubelet
    each_pod_cgroup kill_cgroup cpu
  fi
  if has_record; then
    restore_host
  elif $installed; then
    stop_k0s
    uninstall_agent
    reset_k0s
  else # a power cut can leave parts of a record, which is valid only with the name of a Machine
    uninstall_agent
    delete_record
  fi
) </dev/null
