#!/usr/bin/env bash
# conformance-row.sh IDLER TOOL DIRECTORY ROW starts a process as described by a row of the
# conformance table, and checks the result of the tool. It has to be PID 1 of a new PID namespace
# with its own /proc, so that no other process can match, and all processes end with it. What a test
# cannot create, such as a kernel thread or a process in a pod, is simulated by a bind mount over
# the respective file in /proc.
set -euo pipefail
export LC_ALL=C
source "${BASH_SOURCE[0]%/*}/processes.bash"

readonly PF_KTHREAD=0x200000 PF_EXITING=0x4

idler=$1 tool=$2 directory=$3
IFS=$'\t' read -r _ _ kind comm argv cgroup pid1_cgroup commands substrings verdict rule exe <<<"$4"

overlay() {
  printf '%s' "$2" >"$directory/overlay.${1//\//.}"
  mount --no-mtab --bind "$directory/overlay.${1//\//.}" "$1"
}

overlay_decoded() {
  decode "$2"
  overlay "$1" "$DECODED"$'\n'
}

# make_process starts a process with the comm and argv of the row, and sets pid.
make_process() {
  decode "$comm"
  local file=$directory/bin/$DECODED
  local program=$file
  if [[ $exe != - ]]; then
    program=$directory/${exe##*/}
    program=${program% (deleted)}
    ln -s "$program" "$file"
  fi
  ln "$idler" "$program"
  list "$argv"
  ((${#LIST[@]})) || LIST=(x)
  (exec -a "${LIST[0]}" "$file" "${LIST[@]:1}") &
  pid=$!
  eventually named "$pid" "${file##*/}"
  [[ $exe != *' (deleted)' ]] || rm "$program"
  [[ $argv != - ]] || overlay "/proc/$pid/cmdline" ''
}

# make_zombie starts a process whose parent never reaps it, and kills it.
make_zombie() {
  decode "$comm"
  ln "$idler" "$directory/$DECODED"
  ln "$idler" "$directory/parent"
  bash -c '"$1" & echo "$!" >"$2"; exec "$3"' - "$directory/$DECODED" "$directory/pid" "$directory/parent" &
  eventually named $! parent
  pid=$(<"$directory/pid")
  eventually named "$pid" "$DECODED"
  kill -KILL "$pid"
  eventually is_zombie
}

is_zombie() { [[ $(<"/proc/$pid/stat") == *') Z '* ]]; }

# restat PID FIELD VALUE replaces a field of a process's stat. Fields count from 1, as in
# proc_pid_stat(5).
restat() {
  local fields
  read -r -a fields <"/proc/$1/stat"
  fields[$2 - 1]=$3
  overlay "/proc/$1/stat" "${fields[*]}"$'\n'
}

make_kernel_thread() {
  make_process
  overlay "/proc/$pid/cmdline" ''
  restat "$pid" 9 "$PF_KTHREAD"
}

make_kernel_helper() {
  ln "$idler" "$directory/kthreadd"
  "$directory/kthreadd" &
  local parent=$!
  eventually named "$parent" kthreadd
  restat "$parent" 9 "$PF_KTHREAD"
  make_process
  restat "$pid" 4 "$parent"
}

# make_child_of_pid_2 has to start the first process of the namespace.
make_child_of_pid_2() {
  "$idler" &
  (($! == 2))
  make_process
  restat "$pid" 4 2
}

make_headless() {
  make_process
  restat "$pid" 3 Z
  restat "$pid" 20 2 # the idler may not have started its other threads yet
}

make_exiting() {
  make_process
  restat "$pid" 9 "$PF_EXITING"
  mount --no-mtab --types tmpfs none "/proc/$pid/task"
}

ask_tool() {
  printf 'match_commands = %s\nmatch_argv_substrings = %s\n' "$commands" "$substrings" >"$directory/reclaim.toml"
  "$tool" --once --dry-run --config "$directory/reclaim.toml" >"$directory/out" 2>&1 || status=$?
  answer=$(<"$directory/out")
}

# is_right checks the exit code and the reason, in which '?' stands for each character that is not
# printable.
is_right() {
  decode "${rule#*:}"
  DECODED=${DECODED//[$'\x01'-$'\x1f']/?}
  case $verdict in
    match) ((status == 0)) && [[ $answer == *"  5spot.finos.org/reclaim-reason: process-match: $DECODED"$'\n'* ]] ;;
    no) ((status == 1)) ;;
  esac
}

status=0
"make_${kind//-/_}"
overlay_decoded /proc/1/cgroup "$pid1_cgroup"
overlay_decoded "/proc/$pid/cgroup" "$cgroup"
ask_tool
is_right || {
  printf 'want %s (%s), got status %s: %s\n' "$verdict" "$rule" "$status" "$answer"
  exit 1
}
