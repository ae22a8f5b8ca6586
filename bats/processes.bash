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

# named PID COMM reports whether the process has that command name, cut to 15 bytes.
named() {
  local comm
  IFS= read -r -d '' comm <"/proc/$1/comm" || true # it ends where the file does
  [[ $comm == "${2:0:15}"$'\n' ]]
}

# within SECONDS COMMAND… repeats a command until it succeeds, at most for that time.
within() {
  local end=$((SECONDS + $1))
  shift
  until "$@" 2>/dev/null; do
    ((SECONDS < end)) || {
      echo "never came true: $*" >&2
      return 1
    }
  done
}

# eventually has a long timeout, because the machine may be busy.
eventually() { within 120 "$@"; }
