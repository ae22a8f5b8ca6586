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
# There is plenty if 1/8 of the memory and another 2 GiB are spare.
PLENTY_DIVISOR=8 PLENTY_EXTRA=2097152
# Memory is short if less than 1/16 of it is spare.
SHORT_DIVISOR=16
# The reserve is nearly used up if less than 1/32 of it is left.
MARGIN_DIVISOR=32
# The owner grows fast if he would use up the reserve within this many checks.
GROWTH_CHECKS=4
# The owner's mapped files count if they exceed 1/8 of the memory. Less is the code of his programs,
# for which the default reserve has no room.
MAPPED_DIVISOR=8
# The owner keeps waiting if he waits for this share of the time, and in this many checks in a row.
WAIT_PERCENT=20 WAIT_CHECKS=12
# The end of the pods helps if they hold 1/32 of the memory.
PODS_DIVISOR=32

# are_numbers VALUE... reports whether all values are safe in arithmetic, where an error ends the shell.
are_numbers() {
  for number; do
    case $number in '' | *[!0-9]* | 0?*) return 1 ;; esac
  done
}

# order A B sets smaller and larger.
order() {
  smaller=$1 larger=$2
  if [ "$1" -gt "$2" ]; then
    smaller=$2 larger=$1
  fi
}

# read_host sets total, available, host_allocated, which is the memory of programs and tmpfs, and
# host_files. The kernel counts shared memory as a mapped file, but host_files does not.
read_host() {
  total='' available='' host_anon='' host_mapped='' host_shared=''
  while read -r key amount _; do
    case $key in
      MemTotal:) total=$amount ;;
      MemAvailable:) available=$amount ;;
      AnonPages:) host_anon=$amount ;;
      Mapped:) host_mapped=$amount ;;
      Shmem:)
        host_shared=$amount
        break
        ;;
    esac
  done <"$root/proc/meminfo"
  are_numbers "$total" "$available" "$host_anon" "$host_mapped" "$host_shared" || return 1
  host_allocated=$((host_anon + host_shared))
  host_files=$((host_mapped - host_shared))
}

# read_zfs_cache sets zfs_cache to what ZFS gives back on demand, which the kernel does not count as
# available.
read_zfs_cache() {
  zfs_cache=0 zfs_least='' zfs_size=''
  if [ ! -e "$root/proc/spl/kstat/zfs/arcstats" ]; then
    return 0
  fi
  while read -r key _ amount; do
    case $key in
      c_min) zfs_least=$amount ;;
      size)
        zfs_size=$amount
        break
        ;;
    esac
  done <"$root/proc/spl/kstat/zfs/arcstats"
  are_numbers "$zfs_least" "$zfs_size" || return 1
  order 0 $((zfs_size - zfs_least))
  zfs_cache=$((larger / 1024))
}

# read_statistics CGROUP sets anon, mapped, shared, inactive, active and slab, in bytes. cgroup v1 does
# not tell how much of its kernel memory is a cache.
read_statistics() {
  anon='' mapped='' shared='' inactive='' active='' slab=''
  while read -r key amount; do
    case $cgroup_version:$key in
      2:anon | 1:total_rss) anon=$amount ;;
      2:file_mapped | 1:total_mapped_file) mapped=$amount ;;
      2:shmem | 1:total_shmem) shared=$amount ;;
      2:inactive_file | 1:total_inactive_file) inactive=$amount ;;
      2:active_file) active=$amount ;;
      1:total_active_file) active=$amount slab=0 ;;
      2:slab_reclaimable)
        slab=$amount
        break
        ;;
    esac
  done <"$1/memory.stat"
  are_numbers "$anon" "$mapped" "$shared" "$inactive" "$active" "$slab"
}

# read_cgroups CGROUP... adds up those that exist. held is their memory without caches, and
# held_allocated and held_files are their parts of host_allocated and host_files.
read_cgroups() {
  held=0 held_allocated=0 held_files=0
  for group; do
    if [ ! -d "$group" ]; then
      continue
    fi
    read -r usage_before <"$group/$usage_file" || return 1
    read_statistics "$group" || return 1
    read -r usage <"$group/$usage_file" || return 1
    are_numbers "$usage_before" "$usage" || return 1
    order "$usage_before" "$usage"
    held=$((held + (larger - inactive - active - slab) / 1024))
    held_allocated=$((held_allocated + (anon + shared) / 1024))
    held_files=$((held_files + (mapped - shared) / 1024))
  done
}

# read_reserve sets pods_cgroup, as the cgroupfs or the systemd driver names it, and reserve. It takes
# the reserve from the kubelet's limit for all pods, which also follows flags and the worker profile.
read_reserve() {
  pods_cgroup=$cgroups/$cgroup_root.slice/$cgroup_root-kubepods.slice
  if [ ! -d "$pods_cgroup" ]; then
    pods_cgroup=$cgroups/$cgroup_root/kubepods
  fi
  read -r share <"$pods_cgroup/$limit_file" || return 1
  if [ "$share" = max ]; then
    share=$((total * 1024))
  fi
  are_numbers "$share" || return 1
  reserve=$((total - share / 1024))
}

# measure_use sets owner_used, owner_files, cluster_files and spare. The kernel counts mapped files as
# available however busy they are, so spare does not.
measure_use() {
  order "$available_before" "$available"
  owner_used=$((total - larger - zfs_cache - held))
  order "$files_before" "$host_files"
  order 0 $((smaller - held_files))
  owner_files=$larger
  order 0 "$held_files"
  cluster_files=$larger
  spare=$((available + zfs_cache - owner_files - cluster_files))
}

# measure_growth sets owner_growth to what the owner has allocated since the last check. It does not
# use MemAvailable, which jumps when the kernel begins to reclaim.
measure_growth() {
  order "$allocated_before" "$host_allocated"
  owner_growth=0
  if [ -n "$last_allocated" ]; then
    owner_growth=$((smaller - held_allocated - last_allocated))
  fi
  last_allocated=$((larger - held_allocated))
}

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
  read_zfs_cache || return 1
  read_cgroups "$cgroups/$cgroup_root" "$cgroups/$cgroup_root.slice" || return 1
  read_host || return 1
  measure_use
  measure_growth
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
  [ "$in_use" -ge $((reserve - reserve / MARGIN_DIVISOR)) ]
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
    last_allocated=''
    return 1
  fi
  count_waiting
  memory_is_short && owner_is_the_cause && pods_hold_enough
} 2>/dev/null

# can_watch_memory reports whether the cluster has the idle slice, which no server has, and the kernel
# counts the memory of cgroups. It sets the paths for watch_memory.
can_watch_memory() {
  memory_slice=$(recorded slice) cgroups=$root/sys/fs/cgroup
  if [ -z "$memory_slice" ]; then
    return 1
  elif [ -e "$cgroups/cgroup.controllers" ]; then
    cgroup_version=2 usage_file=memory.current limit_file=memory.max
    grep -qw memory "$cgroups/cgroup.controllers"
  else
    cgroup_version=1 usage_file=memory.usage_in_bytes limit_file=memory.limit_in_bytes cgroups=$cgroups/memory
    [ -e "$cgroups/memory.stat" ]
  fi
}

# watch_memory runs in a process of its own, until the loan ends. Without cgroup.kill, which needs
# cgroup v2 and Linux 5.14, it leaves the kill to give_back.
watch_memory() {
  cgroup_root=$memory_slice last_allocated='' waited=0 limit_hits='' waiting_checks=0
  until owner_needs_memory; do
    sleep "$pause" || return 0
    if [ ! -d "$record" ] || [ -e "$record/leaving" ]; then
      return 0
    fi
  done
  if [ -e "$pods_cgroup/cgroup.kill" ]; then
    kill_kubelet
    kill_cgroup "$pods_cgroup"
  fi
  sizes="$((spare / 1024)) MiB are spare, and the owner uses $((owner_used / 1024)) MiB and maps $((owner_files / 1024)) MiB"
  give_back "memory is short: $sizes, with a reserve of $((reserve / 1024)) MiB" "memory: the owner needs more than spec.memoryReserve"
}
