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
  [ ! -e "$root/var/lib/5spot-reclaim-agent/installed.json" ] || system systemctl disable --now 5spot-reclaim-agent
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

# remove_service deletes the service of k0s and its credential, without the help of k0s.
remove_service() { rm -f "$units/multi-user.target.wants/k0sworker.service" "$unit" "$data_dir/kubelet.conf" "$kubelet_dir"/pki/kubelet-client-*; }

# reset_k0s deletes the service and the directories of k0s, and fails if it is still installed.
reset_k0s() {
  if owner_has_k0s_controller; then
    # k0s reset would also uninstall the controller, which the owner has installed since the join.
    remove_service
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
  # If k0s is deleted, cut short or empty, restore_files deletes the directories in the record.
  if { [ $? -ge 126 ] || [ ! -s "$(command -v "$k0s")" ]; } && has_record && ! grep -qs " /run/k0s/status.sock$" "$root/proc/net/unix"; then
    remove_service
    rm -rf "$root/run/k0s"
  fi
  rm -rf "$stubs"
  [ ! -e "$unit" ] && [ ! -e "$data_dir/kubelet.conf" ]
}

has_record() { grep -qsxF "machine $machine" "$record/data"; }

# is_lent_elsewhere reports whether the record names another namespace or cluster. Machines of two
# teams can have the same name and the same host.
is_lent_elsewhere() { [ -n "${cluster-}" ] && recorded cluster | grep -qvxF "$cluster"; }

# shellcheck source=/dev/null
load_record() { . "$record/files.sh" && . "$record/network.sh" && . "$record/units.sh"; }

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
    rm -f "$units/multi-user.target.wants/k0sworker.service" "$unit"
  fi
  flush "$record" "$record/leaving" "$record/unit"
  load_record
}

# finish_restore deletes the record once all changes are on the disks. If the variable unrestored has
# lines, it fails instead, and leaves them in the record for the guard or the next join.
finish_restore() {
  rm -rf "$record/private"
  printf "%s\n" etc opt var/lib var/log "$(recorded directory && recorded program && cut -d " " -f 3- "$record/replaced" 2>/dev/null)" |
    while IFS= read -r path; do disk_of "$path"; done | sort -u | tr "\n" "\000" | limit 60 xargs -0 sync -f
  if [ -z "${unrestored-}" ]; then
    remove_guard
    return
  fi
  printf "%s\n" "$unrestored" | sed "s/^[^ ]* [^ ]* /This file cannot be restored yet: /" | logger -s -t 5spot-join
  printf "%s\n" "$unrestored" >"$record/unrestored-new" && flush "$record/unrestored-new" && mv "$record/unrestored-new" "$record/unrestored"
  return 1
}

# restore_host removes what the record shows to be new. The settings of the network come before the
# firewall, whose rules keep the LAN from 127.0.0.1 while route_localnet is set.
restore_host() {
  begin_restore || return 0
  if [ -e "$record/unrestored" ]; then # a repetition would undo what the owner has changed since
    restore_rest && finish_restore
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
  finish_restore
}

# clean_up restores the host to its state before it joined, and fails if k0s remains. It removes only
# a k0s that was installed for this Machine: the owner can have a k0s worker, and several Machines
# can have the same address. A host that joined under an earlier version has no record.
clean_up() (
  if is_lent_elsewhere; then
    echo "This host is lent to $(recorded cluster), not to $cluster: nothing is removed" >&2
    return 0
  fi
  installed=true
  if ! read_unit || [ -z "$words" ] || [ -e "$record/unrestored" ]; then
    installed=false owner=$(recorded machine) owner=${owner:-$machine}
  fi
  if [ "$owner" != "$machine" ]; then
    echo "k0s on this host belongs to ${owner:-its owner}, not to Machine $machine: it is not removed" >&2
    has_record && load_record || return 0
    remove_units
    [ ! -s "$record/replaced" ] || unrestored=$(restore_replaced)
    finish_restore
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
    rm -rf "$units/multi-user.target.wants/5spot-guard.service" "$units/5spot-guard.service" "$record"
  fi
) </dev/null
