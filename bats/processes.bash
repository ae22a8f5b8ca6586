# Functions for tests inside and outside of a namespace: cells of a table, and waiting for a
# process.

# decode TEXT sets DECODED to the unescaped text of a table's cell. It cannot contain NUL.
decode() { printf -v DECODED '%b' "$1"; }

# list CELL sets LIST to its elements, each of which is followed by U+2400.
list() {
  local cell=$1
  LIST=()
  [[ $cell != - ]] || return 0
  while [[ -n $cell ]]; do
    decode "${cell%%␀*}"
    LIST+=("$DECODED")
    cell=${cell#*␀}
  done
}

# named PID COMM reports whether the process has that command name, cut to 15 bytes, and
# arguments. During an exec, the kernel sets the name first.
named() {
  local comm
  IFS= read -r -d '' comm <"/proc/$1/comm" || true # it ends where the file does
  [[ $comm == "${2:0:15}"$'\n' ]] && read -r -d '' _ <"/proc/$1/cmdline"
}

# eventually COMMAND… repeats a command until it succeeds, with pauses that grow to 0.1 s. It has a
# long timeout, because the machine may be busy.
eventually() {
  local end=$((SECONDS + 600)) pause_ms=2
  until "$@" 2>/dev/null; do
    ((SECONDS < end)) || {
      echo "never came true: $*" >&2
      return 1
    }
    sleep "${pause_ms}e-3"
    pause_ms=$((pause_ms < 50 ? pause_ms * 2 : 100))
  done
}
