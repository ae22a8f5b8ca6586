# shellcheck shell=sh disable=SC2154
# The functions of join.sh that keep memory and disk space for the owner. They write only to the uploads
# and the record.

# 640 MiB, in KiB, for some growth of the owner and for what lies outside the pods' limit: k0s, the
# kubelet, containerd and the shims. With 20 pods, these need about 260 MiB.
K0S_ROOM=655360

# measure_for_guard sets room and mapped to what the default reserve also needs with idle priority, so
# that memory.sh finds no shortage beside full pods: K0S_ROOM, and the mapped files.
measure_for_guard() {
  room=0 mapped=0
  if [ -z "$(values priority)" ]; then
    return
  fi
  files=0
  if find_memory_controller && read_host; then
    read_host_files
  fi
  order 0 "$files"
  room=$K0S_ROOM mapped=$larger
}

# reserved_memory prints the memory that pods cannot use. The default covers what is in use, a sixteenth
# of all, and what the guard needs. It fails if less than 256 MiB remain, with which the kubelet starts no
# pod or does not start at all. The status is 3 if the memory in use is the cause, and 4 if enough would
# remain without the mapped files. Huge pages count twice: they are in use, and the kubelet subtracts them
# from what remains.
reserved_memory() {
  read_caches
  measure_for_guard
  awk -v wanted="$(values reserve)" -v caches="$caches" -v room="$room" -v mapped="$mapped" '
    $1 == "MemTotal:" { total = $2 }
    $1 == "Hugetlb:" { huge = $2 }
    $1 == "MemAvailable:" { used = total - $2 - caches + total / 16 + room }
    END {
      size["Mi"] = 1024; size["Gi"] = 1024 * 1024; size["M"] = 1e6 / 1024; size["G"] = 1e9 / 1024; size["%"] = total / 100
      number = unit = wanted
      sub(/^[0-9.]*/, "", unit)
      sub(/[^0-9.]*$/, "", number)
      reserve = number * size[unit]
      if (wanted == "") {
        reserve = (total / 4 > 4 * size["Gi"]) ? total / 4 : 4 * size["Gi"]
        if (reserve > total * 0.75) reserve = total * 0.75
        if (reserve < huge + total / 16) reserve = huge + total / 16
      }
      if (total - huge - reserve < 256 * size["Mi"]) exit 1
      if (wanted == "" && reserve < used) reserve = used
      if (total - huge - reserve < 256 * size["Mi"]) exit 3
      if (wanted == "" && reserve < used + mapped) reserve = used + mapped
      if (total - huge - reserve < 256 * size["Mi"]) exit 4
      printf "%dMi\n", reserve / 1024
    }' "$root/proc/meminfo"
}

# advice_for_full_memory offers a lower reserve only without idle priority. With it, the guard would end the
# loan as soon as the pods use their share.
advice_for_full_memory() {
  if [ -n "$(values priority)" ]; then
    echo "close some"
  else
    echo "close some, or set spec.memoryReserve"
  fi
}

reserve_memory() {
  reserved_memory >"$here/reserved-memory"
  status=$?
  case $status in
    0) return ;;
    3) refuse "$MEMORY_IN_USE" "running programs leave pods less than 256Mi of memory; $(advice_for_full_memory)" ;;
    4) refuse "$MEMORY_IN_USE" "mapped files leave pods less than 256Mi of memory; close the programs that map large files, such as a torrent client" ;;
  esac
  reserve=$(values reserve)
  refuse "$RESERVE_TOO_LARGE" "spec.memoryReserve ${reserve:-by default} leaves pods less than 256Mi of its memory outside of huge pages; set a lower value, or reserve fewer huge pages"
}

# install_runc_wrapper DIRECTORY makes the kernel kill pods first when memory runs out. containerd
# searches /opt/containerd/bin before the programs of k0s, whatever its version. Critical and Guaranteed
# pods (-997) stay behind the others, and sandboxes (-998), which use no memory, keep their score.
install_runc_wrapper() {
  mkdir -p "$1" || return 1
  echo '#!/bin/sh' >"$1/runc" || return 1
  chmod 700 "$1/runc" || return 1
  cat >>"$1/runc"
} <<'SCRIPT'
scores='s/"oomScoreAdj":[0-9]+/"oomScoreAdj":1000/; s/"oomScoreAdj":-997/"oomScoreAdj":990/'
for argument; do
  case ${previous-} in --bundle) sed -i -E "$scores" "$argument/config.json" || exit ;; esac
  previous=$argument
done
exec env PATH="${PATH#*:}" runc "$@"
SCRIPT
# eviction_flags makes the kubelet evict pods when half of the disk space that is free now is used.
# The threshold is a soft one, which leaves the hard ones of k0s and of a worker profile in force.
eviction_flags() {
  if hides_files; then
    df -Pk "$(existing "$(k0s_directories | head -n 1)")" |
      awk 'NR == 2 && $4 > 0 { printf "--eviction-soft=nodefs.available<%dMi --eviction-soft-grace-period=nodefs.available=0s\n", $4 / 2048 }'
  fi
}
