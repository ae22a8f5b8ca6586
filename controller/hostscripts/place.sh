# shellcheck shell=sh disable=SC2154
# The functions of join.sh that put the user's files in place. They rename a file of the owner, and
# delete nothing. files.sh undoes their work.

# user_files prints the paths of the user's files. k0smotron has uploaded the first one as file-1.
user_files() {
  values file | awk -v directory="$PWD" '{ print (/^\// ? "" : directory "/") $0 }'
}

# placed_files prints the paths at which place_files puts a file.
placed_files() {
  user_files
  values overwritten
}

is_regular_file() { [ -f "$1" ] && [ ! -L "$1" ]; }

has_acl() {
  case $(ls -ld "$1") in ??????????+*) return 0 ;; esac
  return 1
}

# group_rights FILE prints a digit for the right of the group to read and write a file with an ACL. The
# mode shows only an upper limit. If getfacl is missing, the group gets what everyone has.
group_rights() {
  case $(getfacl --omit-header "$1" 2>/dev/null | grep '^group::') in
    group::rw*) echo 6 ;;
    group::r*) echo 4 ;;
    group::-w*) echo 2 ;;
    group::*) echo 0 ;;
    *) echo $((0$(stat -c %a "$1") & 6)) ;;
  esac
}

# narrowed_mode MODE FILE prints a mode without the rights to read and write that a file lacks.
narrowed_mode() {
  allowed=0$(stat -c %a "$2")
  if has_acl "$2"; then
    allowed=$((allowed & 07$(group_rights "$2")7))
  fi
  printf %o $(($1 & (allowed | 0111)))
}

# is_public PATH reports whether a path is in or below a directory in which everyone may create files.
# Any local user can then have created what is there.
is_public() {
  directory=$(resolved "$(existing "$1")")
  while [ ${#directory} -gt ${#root} ]; do
    if [ -n "$(find "$directory" -prune -perm -002)" ]; then
      return 0
    fi
    directory=${directory%/*}
  done
  return 1
}

# create_directories PATH creates those that a file needs. They belong to the user who owns the
# directory above them, so that an owner can still write to ~/.docker.
create_directories() {
  missing=$(list_missing "$1" | cut -d ' ' -f 2-)
  if [ -z "$missing" ]; then
    return 0
  fi
  above=$(stat -c %u:%g "$(existing "$1")")
  install -d -m 700 "$root${1%/*}" || return 1
  if [ "${above%:*}" != 0 ] && ! is_public "$1"; then
    printf '%s\n' "$missing" | while IFS= read -r directory; do
      chown -h "$above" "$root$directory"
    done
  fi
  return 0
}

# place SOURCE PATH CHECKSUM [OWNER] only renames an earlier file or link, which so keeps its attributes.
# The content and a line "old|new CHECKSUM PATH" in the list "replaced" are on the disk before that.
place() {
  target=$root$2 original=$(aside "$root$2") mode=0$(stat -Lc %a "$1") user='' age=new
  if is_there "$original" || [ -d "$original-new" ] || [ -d "$target" ] || [ -c "$target" ]; then
    return 1
  elif is_there "$target"; then
    age=old
  fi
  if is_regular_file "$target" && [ "$3" != unknown ]; then # k0s stays root's
    mode=$(narrowed_mode "$mode" "$target")
    if [ -z "${4-}" ] && ! is_public "$2"; then
      user=$(stat -c %u:%g "$target")
    fi
  fi
  list_missing "$2" >>"$record/uploads"
  printf '%s %s %s\n' $age "$3" "$2" >>"$record/replaced" || return 1
  flush "$record/uploads" "$record/replaced"
  create_directories "$2" || return 1
  open_directories "$2" $((0$mode & 044))
  install -m "$mode" ${user:+-o "${user%:*}" -g "${user#*:}"} "$1" "$original-new" || return 1
  if [ -n "${4-}" ]; then
    open_directories "$2" 044 # they do not belong to that owner
    chown -h -- "$4" "$original-new" || return 1
  fi
  flush "$original-new"
  if [ $age = old ]; then
    mv "$target" "$original" || return 1
  fi
  mv "$original-new" "$target"
}

# open_directories PATH BITS lets those with these read bits also enter the new directories of a path.
# It stops at the one that shield_proxy_copy has closed.
open_directories() {
  directory=${1%/*}
  while is_new_directory "$directory" && [ "$directory" != "${shielded-}" ]; do
    bits=0$(stat -c %a "$root$directory")
    chmod "$(printf %o $((bits | $2 | $2 >> 2)))" "$root$directory"
    directory=${directory%/*}
  done
}

# list_missing PATH prints the directories that a new file needs, for remove_uploads.
list_missing() {
  directory=${1%/*}
  while [ ! -d "$root$directory/" ]; do
    printf 'directory %s\n' "$directory"
    directory=${directory%/*}
  done
}

# needs_private_mode NUMBER PATH reports whether a Secret without permissions gets the mode 0600. That
# would lock out the readers of a file that it replaces, but any local user can create a public one.
needs_private_mode() {
  values secret | grep -qx "$1" || return 1
  ! is_there "$root$2" || is_public "$2"
}

# check_file_owners refuses if the host does not know the owner of one of the user's files. chown is the
# only portable test, so it is tried on the empty file-0.
check_file_owners() {
  values 'user-[0-9]*' | while IFS= read -r name; do
    : >"$here/file-0"
    if ! chown -- "$name" "$here/file-0"; then
      refuse "$WRITE_FAILED" "it has no user or group for the owner $name in spec.bootstrapSpec.spec.files"
    fi
  done || exit
  rm -f "$here/file-0"
}

# place_files leaves the path at which it fails in file. The download overwrites only a copy of the
# host's own k0s, which the join uses if the download server does not answer.
place_files() {
  staged=$root/run/5spot-join/file
  chmod 700 "${staged%/*}" || return 1 # before the uploads get their own modes
  : >"$record/replaced"
  for number in $(user_files | awk '{ print NR }'); do
    file=$(user_files | sed -n "${number}p")
    mode=$(values "mode-$number")
    if needs_private_mode "$number" "$file"; then
      mode=600
    fi
    if [ -n "$mode" ]; then
      chmod "$mode" "$staged-$number" || return 1
    fi
    place "$staged-$number" "$file" "$(cksum <"$staged-$number" | tr ' ' -)" "$(values "user-$number")" || return 1
  done
  file=$(values overwritten)
  if [ -f "$root$file" ]; then
    place "$root$file" "$file" unknown
  elif [ -n "$file" ] && [ -L "$root$file" ]; then
    : >"$staged-0"
    place "$staged-0" "$file" unknown
  fi
}
