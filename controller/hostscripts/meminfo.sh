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

# read_host sets total, available, swap_used, host_mapped and host_shared. Pages that have returned
# from swap do not count as swap_used, although they keep their place there.
read_host() {
  total='' available='' host_mapped='' host_shared=''
  swap_cached=0 swap_total=0 swap_free=0
  while read -r key amount _; do
    case $key in
      MemTotal:) total=$amount ;;
      MemAvailable:) available=$amount ;;
      SwapCached:) swap_cached=$amount ;;
      SwapTotal:) swap_total=$amount ;;
      SwapFree:) swap_free=$amount ;;
      Mapped:) host_mapped=$amount ;;
      Shmem:)
        host_shared=$amount
        break
        ;;
    esac
  done <"$root/proc/meminfo"
  are_numbers "$total" "$available" "$host_mapped" "$host_shared" || return 1
  are_numbers "$swap_cached" "$swap_total" "$swap_free" || return 1
  swap_used=$((swap_total - swap_free - swap_cached))
}

# read_zfs_cache sets zfs_cache to the part of its cache that ZFS gives back on demand.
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

# read_gpu_cache sets gpu_cache to the unused pages that graphics drivers keep. Linux shows them from
# version 7.1. read_host does not read that far, because it runs in every check.
read_gpu_cache() {
  gpu_cache=0
  while read -r key amount _; do
    if [ "$key" = GPUReclaim: ]; then
      gpu_cache=$amount
    fi
  done <"$root/proc/meminfo"
  are_numbers "$gpu_cache"
}

# read_caches sets caches to the memory that the kernel can free, but does not count as available.
read_caches() {
  caches=0
  read_zfs_cache || return 1
  read_gpu_cache || return 1
  caches=$((zfs_cache + gpu_cache))
}

# read_free_lists sets free_lists to the free pages that the kernel keeps for each processor. They are
# not counted as available, and pods that end can fill them with an eighth of the memory. It takes
# pages to have 4 KiB, and uses awk because the read of bash generates this long file again for each line.
read_free_lists() {
  free_lists=$(awk '$1 == "count:" { pages += $2 } END { printf "%d\n", pages * 4 }' "$root/proc/zoneinfo")
  are_numbers "$free_lists"
}

# find_memory_controller sets its directory and the names of its counters, for the functions below.
find_memory_controller() {
  cgroups=$root/sys/fs/cgroup
  if [ -e "$cgroups/cgroup.controllers" ]; then
    usage_file=memory.current mapped_key=file_mapped shared_key=shmem
    grep -qw memory "$cgroups/cgroup.controllers"
  else
    cgroups=$cgroups/memory
    usage_file=memory.usage_in_bytes mapped_key=total_mapped_file shared_key=total_shmem
    [ -e "$cgroups/memory.stat" ]
  fi
}

# read_files CGROUP sets files to the mapped files of a cgroup, or to 0 if it does not exist. The kernel
# counts mapped shared memory among them, which is in use already. It does not say how much of the
# shared memory is mapped, so all is subtracted, and the result can be negative.
read_files() {
  files=0 shared_bytes='' mapped_bytes=''
  if [ ! -d "$1" ]; then
    return 0
  fi
  while read -r key amount; do
    case $key in
      "$shared_key") shared_bytes=$amount ;;
      "$mapped_key")
        mapped_bytes=$amount
        break
        ;;
    esac
  done <"$1/memory.stat"
  are_numbers "$shared_bytes" "$mapped_bytes" || return 1
  files=$(((mapped_bytes - shared_bytes) / 1024))
}

# read_host_files sets files for the whole host, after read_host. It asks the root cgroup, because Mapped
# in /proc/meminfo also has the memory of a VirtualBox guest, which would then count twice. Older
# kernels have no memory.stat in the root of cgroup v2.
read_host_files() {
  if [ -e "$cgroups/memory.stat" ]; then
    read_files "$cgroups"
  else
    files=$((host_mapped - host_shared))
  fi
}

# read_pods sets pods_cgroup, as the cgroupfs or the systemd driver names it, and pods_memory.
read_pods() {
  pods_cgroup=$cgroups/$cgroup_root.slice/$cgroup_root-kubepods.slice
  if [ ! -d "$pods_cgroup" ]; then
    pods_cgroup=$cgroups/$cgroup_root/kubepods
  fi
  read -r usage <"$pods_cgroup/$usage_file" || return 1
  are_numbers "$usage" || return 1
  pods_memory=$((usage / 1024))
}
