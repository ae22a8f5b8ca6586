# shellcheck shell=sh disable=SC2154
# Functions that put the user's files in place, and undo that. An earlier file or link is only renamed,
# so it keeps its owner and attributes. The list "replaced" has a line "old|new CHECKSUM PATH" for
# each file. On a host, these functions are part of files.sh.

# aside PATH prints the name of the earlier file during the loan.
aside() { printf '%s\n' "${1%/*}/.${1##*/}.5spot"; }

# user_files prints the paths of the user's files. k0smotron has uploaded the first one as file-1.
user_files() {
  values file | awk -v directory="$PWD" '{ print (/^\// ? "" : directory "/") $0 }'
}

# place SOURCE PATH CHECKSUM has the line and the content on the disk before it changes the path.
place() {
  target=$root$2 original=$(aside "$root$2") mode=$(stat -Lc %a "$1") age=new
  if is_there "$original" || [ -d "$target" ] || [ -c "$target" ]; then
    return 1
  elif is_there "$target"; then
    age=old
  fi
  list_missing "$2" >>"$record/uploads"
  printf '%s %s %s\n' $age "$3" "$2" >>"$record/replaced" || return 1
  [ -d "${target%/*}/" ] || install -d -m "$mode" "${target%/*}" || return 1
  install -m "$mode" "$1" "$original-new" || return 1
  limit 60 sync "$record/replaced" "$original-new" 2>/dev/null
  [ $age = new ] || mv "$target" "$original" || return 1
  mv "$original-new" "$target"
}

# list_missing PATH prints the directories that a new file needs, for remove_uploads.
list_missing() {
  while set -- "${1%/*}" && [ ! -d "$root$1/" ]; do printf 'directory %s\n' "$1"; done
}

# place_files leaves the path at which it fails in file. The download overwrites only a copy of the
# host's own k0s, which the join uses if the download server does not answer.
place_files() {
  staged=$root/run/5spot-join/file
  : >"$record/replaced"
  for number in $(user_files | awk '{ print NR }'); do
    file=$(user_files | sed -n "${number}p")
    place "$staged-$number" "$file" "$(cksum <"$staged-$number" | tr ' ' -)" || return 1
  done
  file=$(values overwritten)
  if [ -f "$root$file" ]; then
    place "$root$file" "$file" unknown
  elif [ -n "$file" ] && [ -L "$root$file" ]; then
    : >"$staged-0" && place "$staged-0" "$file" unknown
  fi
}

# note_download completes the line of a k0s that the download has replaced.
note_download() {
  file=$(recorded program)
  if grep -qxF "old unknown $file" "$record/replaced"; then
    printf 'old %s %s\n' "$(checksum "$file")" "$file" >>"$record/replaced"
  fi
}

# restore_replaced can run twice. A file that was edited during the loan stays, or is renamed if
# there was an earlier one.
restore_replaced() {
  sed '1!G;h;$!d' "$record/replaced" | while IFS= read -r line; do
    age=${line%% *} sum=${line#* } sum=${sum%% *} file=${line#* * }
    target=$root$file original=$(aside "$root$file") now=$(checksum "$file")
    rm -f "$original-new"
    if [ "$age" = old ] && ! is_there "$original"; then
      continue
    elif [ "$sum" = unknown ] || [ "$sum" = "$now" ]; then
      [ "$age" = old ] || rm -f "$target"
    elif [ "$age" = old ] && is_there "$target"; then
      mv "$target" "$target.5spot-$now" || continue
      logger -t 5spot-join -- "$file is restored; the version that was edited during the loan is $file.5spot-$now"
    fi
    [ "$age" = new ] || mv -f "$original" "$target"
  done
} 2>/dev/null
