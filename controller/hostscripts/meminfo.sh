# shellcheck shell=sh disable=SC2154,SC2034
# Functions that read the kernel's counters of memory. They set variables, because a command
# substitution would start a process. Sizes are in KiB. Each fails if a file is missing or malformed.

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

# read_free_lists sets free_lists to the free pages that the kernel keeps for each processor. They are
# not counted as available, and pods that end can fill them with an eighth of the memory. It takes
# pages to have 4 KiB, and uses awk because the read of bash generates this long file again for each line.
read_free_lists() {
  free_lists=$(awk '$1 == "count:" { pages += $2 } END { printf "%d\n", pages * 4 }' "$root/proc/zoneinfo")
  are_numbers "$free_lists"
}

# find_memory_controller sets its directory and the names of its files, for the functions below.
find_memory_controller() {
  cgroups=$root/sys/fs/cgroup
  if [ -e "$cgroups/cgroup.controllers" ]; then
    cgroup_version=2 usage_file=memory.current limit_file=memory.max
    grep -qw memory "$cgroups/cgroup.controllers"
  else
    cgroup_version=1 usage_file=memory.usage_in_bytes limit_file=memory.limit_in_bytes cgroups=$cgroups/memory
    [ -e "$cgroups/memory.stat" ]
  fi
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
