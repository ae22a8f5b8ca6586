# shellcheck shell=sh disable=SC2154
# The functions of join.sh that refuse a host which is unfit, or which a join could harm.

# skips CHECK reports whether the controller has found that a check does not apply to the cluster.
skips() { values skip-check | grep -qxF "$1"; }

# k0s_directories prints the directories that k0s reset will delete, without symbolic links.
k0s_directories() {
  values k0s-directory | while IFS= read -r path; do
    path=$(resolved "$root$path")
    printf '%s\n' "${path#"$root"}"
  done
}

# k0s_files prints the files and links in the directories of k0s.
k0s_files() {
  k0s_directories | while IFS= read -r path; do
    find "$root$path" ! -type d 2>/dev/null
  done
}

# real_paths prints the paths of its input without symbolic links in their directories.
real_paths() {
  while IFS= read -r file; do
    printf '%s\n' "$(resolved "$root${file%/*}/")/${file##*/}"
  done
}

# except LIST prints the paths of its input that a list does not name, not even through a link.
except() { grep -vxF -e "$(printf '%s\n' "$1" | real_paths)"; }

# check_directories refuses if the clean-up would delete or unmount something.
check_directories() {
  disk=$(k0s_directories | mounts_in | head -n 1)
  if [ -n "$disk" ]; then
    refuse "$FOREIGN_FILES" "the clean-up would unmount ${disk#"$root"}; mount it at the data directory itself, or elsewhere with --data-dir and --kubelet-root-dir below it"
  fi
  foreign=$(k0s_files | except "$(taken_by_reset)" | except "$(user_files)" | head -n 1)
  if [ -n "$foreign" ]; then
    refuse "$FOREIGN_FILES" "the clean-up would delete ${foreign#"$root"}; move it, or give --data-dir and --kubelet-root-dir empty directories"
  fi
}

# on_battery reports whether the host discharges a battery of its own, and not that of a mouse. A
# USB-C port that powers a device also has the status Discharging.
on_battery() {
  if grep -qsx 1 "$root"/sys/class/power_supply/A*/online; then
    return 1
  fi
  for supply in "$root"/sys/class/power_supply/*; do
    if grep -qsx Discharging "$supply/status" && ! grep -qsxE 'Device|USB' "$supply/scope" "$supply/type"; then
      return 0
    fi
  done
  return 1
}

# worker_runs also finds a k0s worker that was started without a service.
worker_runs() { [ -e "$root/run/k0s/status.sock" ] && [ -e "$root/var/lib/k0s/kubelet.conf" ]; }

# drop_ins_of_k0s prints the content of the drop-ins for k0s, on the host and among the user's files.
drop_ins_of_k0s() {
  grep -h '' "$drop_ins"/*.conf
  user_files | grep -n "^${drop_ins#"$root"}/.*[.]conf$" | while IFS=: read -r number _; do
    grep '' "$here/file-$number"
  done
} 2>/dev/null

# gets_own_network reports whether spec.hostNetworking or a file of the user gives k0s a network
# namespace. systemd before 242 ignores such a file.
gets_own_network() {
  if [ -n "$(values mac)" ]; then
    return 0
  fi
  drop_ins_of_k0s | grep -q '^NetworkNamespacePath=/' && [ "$(systemd_version)" -ge 242 ]
}

# is_taken_on_loopback PORT reports whether a program listens at 127.0.0.1 or at all addresses. The
# table of IPv6 can have 127.0.0.1 as ::ffff:127.0.0.1.
is_taken_on_loopback() {
  grep -qsE " (0+|(0+FFFF0000)?0100007F):$(printf %04X "$1") 0+:0000 0A " "$root/proc/net/tcp" "$root/proc/net/tcp6"
}

# check_network refuses if the cluster cannot share the network of the host.
check_network() {
  port=$(values free-port)
  if [ -n "$port" ] && is_listening "$port"; then
    refuse "$PORT_IN_USE" "a program uses the kubelet's port $port; set another port in spec.bootstrapSpec (--port in --kubelet-extra-args, or --profile), or ask the owner to free this one"
  fi
  port=$(values metrics-port)
  if [ -n "$port" ] && is_listening "$port"; then
    refuse "$PORT_IN_USE" "a program uses port $port, without which kube-router does not start; set spec.network.kuberouter.metricsPort to 0 in the cluster's k0sConfig, or ask the owner to free the port (sudo ss -ltnp sport = :$port names the program)"
  fi
  port=$(values gobgp-port)
  if [ -n "$port" ] && is_taken_on_loopback "$port"; then
    refuse "$PORT_IN_USE" "a program uses port $port, without which the kube-router of k0s 1.34 or earlier does not start; change the cluster as in docs/start/workstation.md#ports-and-firewall, or ask the owner to free the port (sudo ss -ltnp sport = :$port names the program)"
  fi
  check_firewall
}

# has_less OPTION DIRECTORY PERCENT NEEDED reports whether less than that share of the space (-Pk) or
# inodes (-Pi) of a disk would be free. Btrfs has no number of inodes.
has_less() {
  system df "$1" "$(existing "$2")" 2>/dev/null |
    awk -v percent="$3" -v needed="$4" 'NR == 2 && $2 > 0 && $4 - needed < $2 * percent / 100 { low = 1 } END { exit !low }'
}

# check_disks refuses if the kubelet would take no pod with its default thresholds: 15 percent on the
# disk with the images, which is the first, and 10 on its own. k0s itself needs up to a GiB.
check_disks() {
  percent=15
  if [ -n "$(values runtime)" ]; then
    percent=10
  fi
  while IFS= read -r directory; do
    if has_less -Pk "$directory" $percent 1048576 || has_less -Pi "$directory" 5 0; then
      refuse "$DISK_FULL" "the kubelet would reject pods, because the disk of ${directory:-/} is too full: $percent% of the space plus 1 GiB, and 5% of the inodes must be free; free some space, or lower --eviction-hard in --kubelet-extra-args in spec.bootstrapSpec"
    fi
    percent=10
  done <<LIST
$(k0s_directories)
LIST
}

# check_host refuses if the cluster or its clean-up would take something from the owner.
check_host() {
  if read_unit || [ -n "$(recorded machine)" ] || owner_has_k0s_controller || worker_runs; then
    refuse "$OTHER_K0S" "k0s is already installed, by the owner or for another Machine; check the address in spec.infrastructureSpec, and then ask the owner, because that k0s may be in use and a reset deletes all its data"
  fi
  if [ -n "$(values kubelet-directory)" ] && owner_has_kubernetes; then
    refuse "$OTHER_KUBELET" "another Kubernetes installation uses /var/lib/kubelet; remove --kubelet-root-dir or --root-dir from spec.bootstrapSpec"
  fi
  if ! gets_own_network; then
    check_network
    check_pod_network
  fi
  if [ -z "$(values disk-thresholds)" ] && ! skips disk; then
    check_disks
  fi
  check_directories
  if on_battery; then
    refuse "$ON_BATTERY" "it runs on battery"
  fi
}
