# shellcheck shell=sh disable=SC2154,SC2034
# The functions of guard.sh that end a loan when the owner needs the memory that its pods hold.
#
# Pods cannot swap, so the kernel would swap the owner's programs instead. What leaves in half a second
# can take 20 s to return, and systemd-oomd then kills a program even if the pods are gone. So the
# guard acts before the host swaps, and starts no program between a check and the kill.
#
# The cluster is its slice, with k0s. The owner is everything else, with the system. Sizes are in KiB.

# Seconds between two checks, and while there is plenty of memory.
MEMORY_INTERVAL=0.25 PLENTY_INTERVAL=0.5
# The kernel's own memory takes a program to measure, so that happens only in every eighth check.
KERNEL_CHECKS=8
# There is plenty if 1/8 of the memory and another 2 GiB are spare.
PLENTY_DIVISOR=8 PLENTY_EXTRA=2097152
# Memory is short if less than 1/16 of it is spare.
SHORT_DIVISOR=16
# The reserve is nearly used up if less than 1/32 of it is left.
MARGIN_DIVISOR=32
# The reserve also holds k0s. So for a reserve of 3 GiB or more, that margin is at least 256 MiB.
K0S_MARGIN=262144 K0S_MARGIN_FROM=3145728
# The owner grows fast if he would use up the reserve within this many checks.
GROWTH_CHECKS=4
# The owner's mapped files count if they exceed 1/8 of the memory. Less is the code of his programs,
# for which the default reserve has no room.
MAPPED_DIVISOR=8
# The owner keeps waiting if he waits for this share of the time, and in this many checks in a row.
WAIT_PERCENT=20 WAIT_CHECKS=12
# The end of the pods helps if they hold 1/32 of the memory.
PODS_DIVISOR=32

# measure_kernel sets kernel_used to the memory outside the cluster that no program has allocated: that
# of the kernel, huge pages, graphics drivers and VirtualBox.
measure_kernel() {
  order "$available_before" "$available"
  kernel_used=$((total - larger - free_lists - zfs_cache - held - last_allocated))
}

# measure_growth sets owner_allocated, and owner_growth to its increase since the last check.
measure_growth() {
  order "$allocated_before" "$host_allocated"
  owner_allocated=$((smaller - held_allocated))
  owner_growth=0
  if [ "$checks" -gt 0 ]; then
    owner_growth=$((owner_allocated - last_allocated))
  fi
  last_allocated=$((larger - held_allocated))
}

# measure_files sets owner_files, cluster_files and spare. The kernel counts mapped files as available
# however busy they are, so spare does not.
measure_files() {
  order "$files_before" "$host_files"
  order 0 $((smaller - held_files))
  owner_files=$larger
  order 0 "$held_files"
  cluster_files=$larger
  spare=$((available + zfs_cache - owner_files - cluster_files))
}

kernel_is_due() { [ $((checks % KERNEL_CHECKS)) = 0 ]; }

# measure_memory fails if there is plenty of memory, or if a file cannot be read. Counters cannot be
# read at one instant, so it reads the host before and after the cluster. Of two values, the one that
# ascribes less to the owner counts. Otherwise pods that allocate or free fast would look like him.
measure_memory() {
  pause=$PLENTY_INTERVAL
  read_host || return 1
  if [ $((available - host_mapped)) -ge $((total / PLENTY_DIVISOR + PLENTY_EXTRA)) ]; then
    return 1
  fi
  pause=$MEMORY_INTERVAL available_before=$available allocated_before=$host_allocated files_before=$host_files
  read_reserve || return 1
  if kernel_is_due; then
    read_free_lists || return 1
  fi
  read_zfs_cache || return 1
  read_cgroups "$cgroups/$cgroup_root" "$cgroups/$cgroup_root.slice" || return 1
  read_host || return 1
  measure_growth
  measure_files
  if kernel_is_due; then
    measure_kernel
  fi
  owner_used=$((kernel_used + owner_allocated))
}

# read_waiting CGROUP adds to waited and limit_hits if programs in a cgroup wait for memory.
read_waiting() {
  read -r _ percent _ _ microseconds <"$1/memory.pressure" || return 0
  percent=${percent#avg10=} percent=${percent%.*} microseconds=${microseconds#total=}
  if ! are_numbers "$percent" "$microseconds" || [ "$percent" -lt $WAIT_PERCENT ]; then
    return 0
  fi
  while read -r key amount; do
    case $key in high | max) limit_hits="$limit_hits $amount" ;; esac
  done <"$1/memory.events" || return 0
  waited=$((waited + microseconds))
}

# count_waiting counts the checks in a row in which the owner has waited for memory, and has not hit a
# limit of his own. A shortage that only the mapped files of pods cause does not count.
count_waiting() {
  waited_before=$waited hits_before=$limit_hits waited=0 limit_hits=''
  if [ $((spare + cluster_files)) -lt $((total / SHORT_DIVISOR)) ]; then
    for group in "$cgroups"/*/; do
      case $group in
        "$cgroups/$cgroup_root/" | "$cgroups/$cgroup_root.slice/") ;;
        *) read_waiting "$group" ;;
      esac
    done
  fi
  if [ "$waited" -gt "$waited_before" ] && [ "$limit_hits" = "$hits_before" ]; then
    waiting_checks=$((waiting_checks + 1))
  else
    waiting_checks=0
  fi
}

# memory_is_short is the first condition. It also holds if the owner would take the rest before the
# next check.
memory_is_short() { [ "$spare" -lt $((total / SHORT_DIVISOR)) ] || [ "$spare" -lt "$owner_growth" ]; }

reserve_is_nearly_used() {
  in_use=$owner_used
  if [ "$owner_files" -gt $((total / MAPPED_DIVISOR)) ]; then
    in_use=$((in_use + owner_files))
  fi
  margin=$((reserve / MARGIN_DIVISOR))
  if [ "$reserve" -ge $K0S_MARGIN_FROM ] && [ $margin -lt $K0S_MARGIN ]; then
    margin=$K0S_MARGIN
  fi
  [ "$in_use" -ge $((reserve - margin)) ]
}

owner_grows_fast() { [ $((owner_used + GROWTH_CHECKS * owner_growth)) -ge "$reserve" ]; }

owner_keeps_waiting() { [ "$waiting_checks" -ge $WAIT_CHECKS ]; }

# owner_is_the_cause is the second condition. Without it, one large batch could end all loans.
owner_is_the_cause() { reserve_is_nearly_used || owner_grows_fast || owner_keeps_waiting; }

# pods_hold_enough is the third condition.
pods_hold_enough() {
  read_cgroups "$pods_cgroup" || return 1
  order 0 "$held_files"
  [ $((held + larger)) -ge $((total / PODS_DIVISOR)) ]
}

# owner_needs_memory makes one check, and reports whether all three conditions hold.
owner_needs_memory() {
  if ! measure_memory; then
    checks=0 waiting_checks=0
    return 1
  fi
  checks=$((checks + 1))
  count_waiting
  memory_is_short && owner_is_the_cause && pods_hold_enough
} 2>/dev/null

# can_watch_memory reports whether the cluster has the idle slice, which no server has, and the kernel
# counts the memory of cgroups.
can_watch_memory() { [ -n "$(recorded slice)" ] && find_memory_controller; }

# pause_k0s keeps k0s from starting the kubelet again, and with it the pods, if the host is so slow
# that give_back takes more than five seconds. systemd continues the process when it stops the service.
pause_k0s() {
  while read -r pid; do
    comm=''
    read -r comm <"$root/proc/$pid/comm"
    if [ "$comm" = k0s ]; then
      kill -STOP "$pid"
    fi
  done <"$cgroups/$cgroup_root/k0sworker.service/cgroup.procs"
} 2>/dev/null

# watch_memory runs in a process of its own, until the loan ends. Without cgroup.kill, which needs
# cgroup v2 and Linux 5.14, it leaves the kill to give_back.
watch_memory() {
  cgroup_root=$(recorded slice) checks=0 waited=0 limit_hits='' waiting_checks=0
  until owner_needs_memory; do
    sleep "$pause" || return 0
    if [ ! -d "$record" ] || [ -e "$record/leaving" ]; then
      return 0
    fi
  done
  pause_k0s
  if [ -e "$pods_cgroup/cgroup.kill" ]; then
    kill_kubelet
    kill_cgroup "$pods_cgroup"
  fi
  sizes="$((spare / 1024)) MiB are spare, and the owner uses $((owner_used / 1024)) MiB and maps $((owner_files / 1024)) MiB"
  give_back "memory is short: $sizes, with a reserve of $((reserve / 1024)) MiB" "memory: the owner needs more than spec.memoryReserve"
}
