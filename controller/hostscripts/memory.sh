# shellcheck shell=sh disable=SC2154,SC2034
# The functions of guard.sh that end a loan when memory is short while its pods hold some.
#
# Pods do not swap, so the kernel would swap the owner's programs instead. What leaves in half a second
# can take 20 s to return, and systemd-oomd then kills a program even if the pods are gone. So the
# guard acts before the host swaps, and kills the pods before it does anything else.
#
# It does not ask who has caused a shortage. The default reserve in resources.sh is so large that pods
# cannot cause one within their limit. Sizes are in KiB.

# Memory is short if less than 1/32 of it is spare, and less than 512 MiB.
SHORT_DIVISOR=32 SHORT_LIMIT=524288
# What has been swapped during the loan is not spare, up to 1/8 of the memory. Without that limit, the
# memory that zram needs for it could look like a shortage.
SWAP_DIVISOR=8
# The end of the pods helps if they hold 1/32 of the memory.
PODS_DIVISOR=32
# A pause lasts a tenth of a second, and another tenth for each 512 MiB that are spare.
PAUSE_STEP=524288

# measure_swap sets swapped to the growth of the swap in use. The kernel makes room by swapping, which
# would otherwise hide a shortage.
measure_swap() {
  order "$swap_used" "${least_swap:-$swap_used}"
  least_swap=$smaller
  order $((swap_used - least_swap)) $((total / SWAP_DIVISOR))
  swapped=$smaller
}

# measure_files sets mapped to the mapped files of the owner and of the pods. The kernel counts them as
# available however busy they are. Those of k0s are left out: they include the images that containerd
# has unpacked, which pods can map beyond their limit.
measure_files() {
  read_files "$cgroups/$cgroup_root" || return 1
  cluster_files=$files
  read_files "$cgroups/$cgroup_root.slice" || return 1 # has the pods of the systemd driver
  cluster_files=$((cluster_files + files))
  read_host_files || return 1
  order 0 $((files - cluster_files))
  owner_files=$larger
  read_files "$pods_cgroup" || return 1
  order 0 "$files"
  mapped=$((owner_files + larger))
}

# spare_is_low sets threshold, and reports whether less is spare.
spare_is_low() {
  order $((total / SHORT_DIVISOR)) $SHORT_LIMIT
  threshold=$smaller
  [ "$spare" -lt "$threshold" ]
}

pods_hold_enough() { [ "$pods_memory" -ge $((total / PODS_DIVISOR)) ]; }

# pods_must_end FREE reports whether memory is short while the pods hold enough. It sets spare, to which
# it adds FREE. It refines a low estimate twice, because each step reads more files than the last.
pods_must_end() {
  read_host || return 1
  measure_swap
  spare=$((available + $1 - swapped - host_mapped))
  spare_is_low || return 1
  read_pods || return 1
  measure_files || return 1
  spare=$((available + $1 - swapped - mapped))
  spare_is_low || return 1
  read_caches || return 1
  spare=$((spare + caches))
  spare_is_low && pods_hold_enough
}

# check_memory confirms a shortage with a second reading, because the counters cannot be read at one
# instant. Only that reading includes the kernel's free lists, which take a program to measure.
check_memory() {
  pods_must_end 0 || return 1
  read_free_lists || return 1
  pods_must_end "$free_lists"
} 2>/dev/null

# pause_between_checks sleeps for 0.1 to 0.5 seconds.
pause_between_checks() {
  order 0 $((spare / PAUSE_STEP))
  order $((larger + 1)) 5
  sleep "0.$smaller"
}

# can_watch_memory reports whether the cluster has the idle slice, which no server has, and the kernel
# counts the memory of cgroups.
can_watch_memory() { [ -n "$(recorded slice)" ] && find_memory_controller; }

signal_k0s() {
  while read -r pid; do
    comm=''
    read -r comm <"$root/proc/$pid/comm"
    if [ "$comm" = k0s ]; then
      kill "-$1" "$pid"
    fi
  done <"$cgroups/$cgroup_root/k0sworker.service/cgroup.procs"
} 2>/dev/null

# end_for_memory first pauses k0s, which would start the kubelet and the pods again if the host is so slow
# that give_back takes five seconds. systemd continues the process when it stops the service. Without
# cgroup.kill, which needs cgroup v2 and Linux 5.14, the kill is left to give_back.
end_for_memory() {
  signal_k0s STOP
  if [ -e "$pods_cgroup/cgroup.kill" ]; then
    kill_kubelet
    kill_cgroup "$pods_cgroup"
  fi
  order 0 "$spare"
  sizes="$((larger / 1024)) MiB were spare"
  sizes="$sizes, below the threshold of $(((threshold + 1023) / 1024)) MiB" # rounded up, so the two differ
  sizes="$sizes, and pods held $((pods_memory / 1024)) MiB"
  details="$(((available + free_lists + caches) / 1024)) MiB were available"
  details="$details, less $((mapped / 1024)) MiB of mapped files and $((swapped / 1024)) MiB newly swapped"
  give_back "memory is short: $sizes; $details" "memory: $sizes"
}

# watch_memory runs in a process of its own, until the loan ends.
watch_memory() {
  cgroup_root=$(recorded slice) least_swap='' spare=0
  signal_k0s CONT # in case an earlier guard was killed in end_for_memory
  until check_memory; do
    pause_between_checks || return 0
    if [ ! -d "$record" ] || [ -e "$record/leaving" ]; then
      return 0
    fi
  done
  end_for_memory
}
