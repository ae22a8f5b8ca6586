# shellcheck shell=sh disable=SC2154
# The functions of join.sh that write the record: the scripts, and the state of the host before the join.

# nanoseconds FORMAT PATH prints a time of a file, or nothing if stat or the file system does not know
# it. FORMAT names it in seconds and as text, because uutils has the fraction only in the text.
nanoseconds() { stat -c "$1" "$2" 2>/dev/null | sed -n 's/^\([0-9]*\).*:[0-9]*\.\([0-9]\{9\}\).*/\1\2/p'; }

# born_since NANOSECONDS PATH reports whether a file is known to be created at that time or later.
born_since() { [ "$(nanoseconds '%W %w' "$2")" -ge "$1" ]; } 2>/dev/null

# list_uploads TOKEN prints those of k0smotron's own files, named on its input, that it has created
# rather than overwritten, with their checksums and new directories. It writes the token first, and
# the token's directory just before.
list_uploads() {
  since=$(nanoseconds '%Y %y' "$root$1")
  if [ -z "$since" ]; then
    return
  fi
  list_directories "$1" $((since - 2000000000))
  while IFS= read -r file; do
    if born_since "$since" "$root$file"; then
      printf '%s %s\n' "$(checksum "$file")" "$file"
      list_directories "$file" $((since - 2000000000))
    fi
  done
}

list_directories() {
  directory=${1%/*}
  while [ "${directory%/*}" != "$directory" ] && born_since "$2" "$root$directory"; do
    printf 'directory %s\n' "$directory"
    directory=${directory%/*}
  done
}

# disks_of_files prints "DISK PATH" for each file that the join places, so that the clean-up can wait for
# a disk that is not mounted. In a directory of k0s, DISK is "any": k0s reset deletes that directory,
# and df takes a subvolume of Btrfs for a disk.
disks_of_files() {
  placed_files | while IFS= read -r file; do
    real=$(resolved "$(existing "$file")")
    if is_below "${real#"$root"}" "$(k0s_directories)"; then
      printf 'any %s\n' "$file"
    else
      printf '%s %s\n' "$(disk_of "$file")" "$file"
    fi
  done
}

copy_scripts() {
  for script in clean files network units guard protect start join; do
    cp "$here/$script.sh" "$record" || return 1
  done
  if [ -n "$(values mac)" ]; then
    cp "$here/dedicated.sh" "$here/lease.sh" "$record"
  fi
}

# owners_subvolumes prints those directories of k0s that are subvolumes of Btrfs already.
owners_subvolumes() {
  k0s_directories | while IFS= read -r path; do
    if system btrfs subvolume show "$root$path" >/dev/null 2>&1; then
      printf '%s\n' "$path"
    fi
  done
}

# settings_of_loan prints the first lines of the file "data".
settings_of_loan() {
  grep -E '^(cluster|owner|agent|command|argv|desk|token|file|created|clean-up|reserve|isolation|mac|login|port|free-port|program|download|skip-check|services) ' "$here/data"
  printf 'reserved %s\n' "$(cat "$here/reserved-memory")"
  printf 'hostname %s\n' "$(uname -n)"
  k0s_directories | sed 's/^/directory /'
  owners_subvolumes | sed 's/^/subvolume /'
  if gets_own_network; then
    echo "network own"
  fi
}

# replaced_in_k0s prints the files in the directories of k0s that the user's files will replace.
replaced_in_k0s() { k0s_files | except "$(taken_by_reset)" | cut -c "$((${#root} + 1))-"; }

# write_record copies the scripts to the disk, and records the state of the host. Without the name of
# the Machine, which it writes last, a record is ignored.
write_record() {
  rm -rf "$record"
  install -d -m 700 "$record" || return 1
  copy_scripts || return 1
  settings_of_loan >"$record/data"
  values uploaded | list_uploads "$(values token)" >"$record/uploads"
  record_network
  record_files || return 1
  disks_of_files >"$record/disks"
  replaced_in_k0s | copy_files "$root" "$record/kept" || return 1
  values uploaded | while IFS= read -r path; do
    flush "$root$path"
  done
  flush "$record"/*
  echo "machine $machine" >>"$record/data" || return 1
  flush "$record/data" "$record"
}
