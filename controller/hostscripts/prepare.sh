# shellcheck shell=sh disable=SC2154
# The functions of join.sh that change the host.

# withdraw removes what k0smotron has uploaded for a join that is refused. It uploads all of it again
# for the next attempt.
withdraw() {
  token=$(values token)
  uploads=$(values uploaded | list_uploads "$token")
  if [ -n "$token" ]; then
    rm -f "$root$token"
  fi
  printf '%s\n' "$uploads" | remove_uploads
  rm -rf "$root/run/5spot-join"
} 2>/dev/null

# reset_left_over removes what an earlier Machine with this name, or an earlier attempt, has installed.
# k0smotron has already written the new files, and the clean-up would delete them.
reset_left_over() {
  read_unit
  if is_lent_elsewhere || { [ "$owner" != "$machine" ] && ! has_record; }; then
    return
  fi
  say "Removing what is still installed for an earlier Machine"
  new_files=$(values token && values uploaded)
  printf '%s\n' "$new_files" | copy_files "$root" "$here/kept"
  if ! clean_up; then
    [ ! -e "$record/unrestored" ] || refuse "$WRITE_FAILED" "$(sed 's/^[^ ]* [^ ]* //; q' "$record/unrestored") is not yet restored after the last loan; mount its file system, and make it writable"
    refuse "$RESET_FAILED" "k0s is still installed for an earlier Machine, because k0s reset failed or a volume cannot be unmounted"
  fi
  printf '%s\n' "$new_files" | copy_files "$here/kept" "$root"
  rm -rf "$here/kept"
}

# write_record copies the scripts to the disk, and records the state of the host. Without the name of
# the Machine, which it writes last, a record is ignored.
write_record() {
  rm -rf "$record"
  install -d -m 700 "$record" || return 1
  for script in clean files network units guard protect start join desk; do
    cp "$here/$script.sh" "$record" || return 1
  done
  if [ -n "$(values mac)" ]; then
    cp "$here/dedicated.sh" "$here/lease.sh" "$record" || return 1
  fi
  {
    grep -E '^(cluster|owner|agent|command|argv|desk|token|file|created|clean-up|reserve|isolation|mac|login|port|free-port|program|download|skip-check) ' "$here/data"
    printf 'reserved %s\nhostname %s\n' "$(cat "$here/reserved-memory")" "$(uname -n)"
    k0s_directories | sed 's/^/directory /'
    if gets_own_network; then
      echo "network own"
    fi
  } >"$record/data"
  values uploaded | list_uploads "$(values token)" >"$record/uploads"
  record_network
  record_files || return 1
  k0s_files | except "$(taken_by_reset)" | cut -c "$((${#root} + 1))-" | copy_files "$root" "$record/kept" || return 1
  values uploaded | while IFS= read -r path; do flush "$root$path"; done
  flush "$record"/*
  echo "machine $machine" >>"$record/data" && flush "$record/data" "$record"
}

install_units() {
  : >"$here/cgroup-flags"
  if [ ! -d "$root/run/systemd/system" ]; then
    return
  fi
  mkdir -p "$drop_ins" || return 1
  if [ -n "$(values priority)" ]; then
    install_slice >"$here/cgroup-flags" || return 1
  fi
  if user_files | grep -qxF /root/.docker/config.json; then # the kubelet looks in $HOME, which k0s lacks
    printf '%s\n' '[Service]' Environment=HOME=/root >"$drop_ins/10-5spot-home.conf" || return 1
  fi
  install_namespace || return 1
  if [ -n "$(values mac)" ]; then
    install_dedicated_ip || return 1
  fi
  install_protection || return 1
  install_guard || return 1
  flush "$record/data" "$record"/private/opt/containerd/bin/* "$drop_ins"/* "$units"/*.slice "$units"/5spot-*.service
}

# undo STATUS TEXT refuses after the host has been changed.
undo() {
  clean_up
  refuse "$@"
}

prepare_host() {
  check_host
  reserve_memory
  check_isolation
  if ! write_record; then
    rm -rf "$record"
    refuse "$WRITE_FAILED" "$record cannot be written"
  fi
  prepare_firewall || undo "$NO_NFTABLES" "spec.hostIsolation Full needs the program nft, and nftables of Linux 5.5 or later; install them, or lower spec.hostIsolation to Files"
  install_units || undo "$WRITE_FAILED" "the systemd units cannot be installed in $units"
  place_files || undo "$WRITE_FAILED" "$file cannot be written, or the earlier one cannot be kept as $(aside "$file")"
  if [ "$isolation" = Full ]; then # one of the files can be /etc/hosts
    api_addresses | sed 's/^/api /' >>"$record/data"
  fi
  eviction_flags >"$here/eviction-flags"
  if ! has_own_network; then
    report_firewalls
  fi
}
