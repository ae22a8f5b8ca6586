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

# new_uploads prints the paths of what k0smotron has uploaded for this attempt, outside of /run.
new_uploads() {
  values token
  values uploaded
}

# check_restored refuses while a file of the owner waits to be restored, after the loan of any Machine.
check_restored() {
  if [ -e "$record/data" ] && [ -e "$record/unrestored" ]; then
    file=$(sed 's/^[^ ]* [^ ]* //; q' "$record/unrestored")
    refuse "$WRITE_FAILED" "$file is not yet restored after the last loan; mount its file system, and make it writable"
  fi
}

# reset_left_over removes what an earlier Machine with this name, or an earlier attempt, has installed.
# k0smotron has already written the new files, and the clean-up would delete them.
reset_left_over() {
  read_unit
  if is_lent_elsewhere; then
    return
  elif [ "$owner" != "$machine" ] && ! has_record; then
    return
  fi
  say "Removing what is still installed for an earlier Machine"
  new_uploads | copy_files "$root" "$here/kept"
  if ! clean_up; then
    check_restored
    refuse "$RESET_FAILED" "k0s is still installed for an earlier Machine, because k0s reset failed or a volume cannot be unmounted"
  fi
  new_uploads | copy_files "$here/kept" "$root"
  rm -rf "$here/kept"
}

# create_subvolumes makes each new directory of k0s a subvolume if it is on Btrfs, and fails silently
# elsewhere. Snapshots leave subvolumes out, and would otherwise keep the images of every loan.
create_subvolumes() {
  k0s_directories | while IFS= read -r path; do
    if ! is_there "$root$path"; then
      system btrfs subvolume create "$root$path"
    fi
  done
} >/dev/null 2>&1

# note_nested_subvolumes records the directories of k0s that a snapshot leaves out; see is_rolled_back.
# A subvolume has the inode number 256. One that is mounted there may just be late after a boot.
note_nested_subvolumes() {
  k0s_directories | while IFS= read -r path; do
    if [ "$(stat -c %i "$root$path" 2>/dev/null)" = 256 ] && [ -z "$(mounts_at "$root$path")" ]; then
      printf 'nested %s\n' "$path"
    fi
  done >>"$record/data"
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

# host_of_url removes everything but the name or address from the URL on its input.
host_of_url() { sed -n 's|^https://\([^/]*\).*|\1|p' | sed 's/:[0-9]*$//; s/[][]//g'; }

# api_addresses prints the addresses of the API server in the join token. They are looked up now,
# because after a boot the name server may be behind a VPN that is not yet connected.
api_addresses() {
  server_in "$(values token)" | host_of_url | while read -r name; do
    printf '%s\n' "$name"
    system getent ahosts "$name"
  done | awk '$1 ~ /^[0-9.]+$/ || $1 ~ /^[0-9a-f]*:[0-9a-f:]+$/ { print $1 }' | sort -u
} 2>/dev/null

# prepare_firewall fails if the host cannot load the rules of protect.sh. Before Linux 5.5 they would
# match nothing.
prepare_firewall() {
  if [ "$isolation" != Full ]; then
    return 0
  fi
  case $(uname -r) in [2-4].* | 5.[0-4].*) return 1 ;; esac
  sh "$record/protect.sh" check "$root"
}

# undo STATUS TEXT refuses after the host has been changed.
undo() {
  clean_up
  refuse "$@"
}

prepare_host() {
  check_restored
  check_host
  reserve_memory
  check_isolation
  check_file_owners
  if ! write_record; then
    rm -rf "$record"
    refuse "$WRITE_FAILED" "$record cannot be written"
  fi
  shield_proxy_copy || undo "$WRITE_FAILED" "the key of k0smotron's proxy cannot be protected in $certs; make it writable, and move any .server.pem.5spot back"
  eviction_flags >"$here/eviction-flags" # first, because the df of BusyBox fails on a subvolume
  create_subvolumes
  note_nested_subvolumes
  prepare_firewall || undo "$NO_NFTABLES" "spec.hostIsolation Full needs the program nft, and nftables of Linux 5.5 or later; install them, or lower spec.hostIsolation to Files"
  install_units || undo "$WRITE_FAILED" "the systemd units cannot be installed in $units"
  place_files || undo "$WRITE_FAILED" "$file cannot be written, or the earlier one cannot be kept as $(aside "$file")"
  if [ "$isolation" = Full ]; then # one of the files can be /etc/hosts
    api_addresses | sed 's/^/api /' >>"$record/data"
  fi
  if ! has_own_network; then
    report_firewalls
  fi
}
