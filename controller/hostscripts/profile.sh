# shellcheck shell=sh disable=SC2154
# The functions of guard.sh that apply a worker profile. They edit the unit of k0s, and restart it once.

# profile_reserves prints systemReserved of the worker profile, in the form "cpu=100m,memory=2Gi,".
profile_reserves() {
  profile | sed -n '/^systemReserved:/,/^[^ ]/p' |
    sed -n 's/^  \([a-z-]*\): "*\([0-9A-Za-z.]*\)"*$/\1=\2,/p' | tr -d '\n'
}

# follow_profile lets cgroupRoot and systemReserved of a worker profile take effect, which the flags
# of the join would override. The profile is not on the host before k0s has started.
follow_profile() {
  if [ -e "$record/profile-read" ] || [ -z "$(profile)" ]; then
    return
  fi
  edit='' slice=$(recorded slice) memory=memory=$(recorded reserved)
  if [ -n "$slice" ] && profile | grep -q '^cgroupRoot: /.'; then
    # The profile chooses the cgroups, so remove each flag that names the idle slice.
    edit="s|--[a-z-]*cgroup[a-z-]*=/${slice}[^\\\\ ]*||g;"
    rm -f "$drop_ins/10-5spot-priority.conf"
  fi
  # The kubelet uses the last value for memory: spec.memoryReserve if set, otherwise the profile's.
  pairs=$(profile_reserves)
  merged=$memory,${pairs%,}
  if [ -n "$(recorded reserve)" ]; then
    merged=$pairs$memory
  fi
  if [ -n "$pairs" ]; then
    edit="$edit s|--system-reserved=$memory |--system-reserved=$merged |"
  fi
  if [ -n "$edit" ] && [ "$(sed "$edit" "$unit")" != "$(cat "$unit")" ]; then
    echo "Restarting k0s with the settings of its worker profile"
    stop_k0s
    sed -i "$edit" "$unit"
    system systemctl daemon-reload
    system systemctl start --no-block k0sworker
  fi
  touch "$record/profile-read"
}
