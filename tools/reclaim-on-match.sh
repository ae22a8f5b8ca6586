#!/usr/bin/env bash
# Watches the processes of one node, and requests the node's removal when one of the owner's
# programs runs. It is meant for trials: a single file that shows what the agent would do, without
# an installation. Matching and the request are the same as the agent's, as tested by
# testdata/conformance. --help has the limits of bash and pgrep.
if [ -z "${BASH_VERSION-}" ]; then
  echo 'reclaim-on-match: this script needs bash 4.4 or later; start it with bash instead of sh' >&2
  exit 6 # CANNOT_WATCH
fi
set +o posix # as sh, bash before 5.1 has no process substitution
set -uo pipefail
# Bytes, not characters: the kernel cuts command names by bytes, and entries are compared by bytes.
export LC_ALL=C TZ=UTC0

readonly PREFIX=5spot.finos.org/reclaim
readonly NOTHING_MATCHED=1 BAD_USAGE=2 BAD_CONFIG=3 ALREADY_REQUESTED=4 CANNOT_WRITE=5 CANNOT_WATCH=6
readonly MIN_INTERVAL_MS=10 MAX_INTERVAL_MS=60000 MAX_ENTRIES=200 MAX_FILE_BYTES=524288 MAX_WARNINGS=20
readonly COMM_BYTES=15 # length to which the kernel cuts a command name (TASK_COMM_LEN without the NUL)
readonly PF_KTHREAD=0x200000 PF_EXITING=0x4
readonly STALL_SECONDS=2  # time without output after which a scan is abandoned
readonly RETRY_SECONDS=60 # time after which pgrep and blocked processes are tried again
readonly REASON_BYTES=256
readonly REFUSALS=5 ADMISSION_SECONDS=40
readonly PATTERN_BYTES=64 # length of a substring that pgrep searches for; the rest is compared afterwards
readonly RENEW_MS=45000   # the controller accepts a state for two minutes
readonly LOCAL_BIN=/usr/local/bin
readonly BASH_RELEASE=$((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1]))
# Components of the node. Their arguments contain labels and names of pods.
readonly MACHINERY='^(k0s|kubelet|containerd|containerd-shim|crio|conmon|runc|crun|5spot-reclaim-a|runc:\[.*)$'
# A script that was started by env has one of these command names.
readonly SHELLS='sh|ash|bash|csh|dash|fish|ksh|mksh|nu|pwsh|tcsh|zsh'
readonly LANGUAGES='bun|deno|gjs|node|nodejs|qjs|pypy|python|uv|expect|guile|julia|lua|luajit|perl|php|racket|raku|ruby|ruby-mri|tclsh|wish'
readonly INTERPRETER="($SHELLS|$LANGUAGES)(-?[0-9.].*)?"
# Options of common interpreters that are followed by a word: python3 -W ignore, bash -euo pipefail.
readonly TAKES_VALUE='^(-[WXIr]|--(require|import|loader)|-([^-].*)?o)$'

# The signal that ends a child. bash can neither trap nor reset a signal that was ignored when it started.
STOP_SIGNAL=TERM
[[ $(trap -p TERM) != "trap -- '' "* ]] || STOP_SIGNAL=USR1

usage() {
  cat <<'HELP'
Usage: reclaim-on-match.sh --dry-run [--once] [--config FILE] [FLAG]...
       reclaim-on-match.sh --node-name NAME [--config FILE] [FLAG]...

Watches this machine's processes. When one matches, the script writes a reclaim request (three
5spot.finos.org/reclaim-* annotations) to the machine's own Node and exits. The controller then
removes the machine from the cluster. An existing request is never overwritten.

While it watches, the script reports itself on the Node as an armed agent, so that the Node is
schedulable. The report expires two minutes after the script exits. Nothing is reported with --once
or --dry-run, or while the real agent is armed.

Examples
  # In a clone: list all running programs that would reclaim this computer
  tools/reclaim-on-match.sh --once --dry-run --config deploy/node-agent/reclaim.toml

  # The same for another computer, which has a reclaim.toml but not the script
  ssh ws-1 bash -s -- --once --dry-run --config reclaim.toml <tools/reclaim-on-match.sh

  # On a lent workstation: watch, and reclaim it when a listed program starts
  sudo ./reclaim-on-match.sh --node-name ws-1 --config reclaim.toml

Flags (--flag VALUE or --flag=VALUE)
  --node-name NAME    Name of this machine's Node. With k0smotron, this is the name of the Machine,
                      not the host name
  --config FILE       Programs to look for (default /etc/5spot/reclaim.toml)
  --kubeconfig FILE   The kubelet's credential (default: the first kubelet.conf in the --data-dir of
                      k0s, /var/lib/k0s or /etc/kubernetes)
  --once              Scan once, instead of waiting for a match
  --dry-run           Print the request instead of writing it, so that no cluster is needed. With
                      --once, also list every process that matches
  --interval-ms N     Milliseconds between scans, 10 to 60000 (default: poll_interval_ms)

Exit status
  0  a process matched, and the request was written (with --dry-run: printed)
  1  nothing matched (--once)
  2  the command line is invalid
  3  the configuration is invalid; the message names the file, line and key
  4  the Node already has a request, so nothing was written
  5  the request cannot be written: the Node is missing or was replaced, or permission is denied
  6  a required tool is missing or unsuitable, or processes cannot be read (with --once: even one)
  129, 130, 143  stopped by SIGHUP, SIGINT or SIGTERM

Configuration (a subset of TOML, at most 512 KiB)
  match_commands = ["idea", 'code']          exact command names
  match_argv_substrings = ["com.intellij"]   fixed strings in the arguments, joined by one space
  poll_interval_ms = 250                     a plain decimal number
Arrays may span lines, and may have comments and a trailing comma. Invalid entries, and all entries
after the first 200, are skipped with a warning. If no entry is left, the file is refused.
Refused, though TOML allows them: quoted or dotted keys, tables, triple-quoted strings, and other
number formats.

Limits
  pgrep reads the first 128 KiB of a process's arguments, so text after that is not found.
  A program that starts and exits between two scans is missed.
  The script's ancestors never match, so do not start it from a terminal inside a listed IDE.
  If the API server is unreachable, the script retries until it answers.
  If an admission policy or webhook denies the request, the script retries for 40 seconds.

Requires bash 4.4, coreutils and pgrep from procps. Without --dry-run, it also requires kubectl or
k0s, whose "k0s kubectl" is used if kubectl is not on the PATH.
HELP
}

# ---------------------------------------------------------------------------------------------------------------- messages

now() {
  if [[ -n ${EPOCHREALTIME-} ]]; then
    printf -v "$1" '%(%Y-%m-%dT%H:%M:%S)T.%.3sZ' "${EPOCHREALTIME%.*}" "${EPOCHREALTIME#*.}"
  else
    printf -v "$1" '%(%Y-%m-%dT%H:%M:%SZ)T' -1 # bash before 5 has no fractions
  fi
}

log() {
  local at
  now at
  log_at "$at" "$*"
}

# log_at never fails, so that a log without a reader does not change the result.
log_at() { printf '%s %s\n' "$@" >&2 || true; }

die() {
  local status=$1
  shift
  printf 'reclaim-on-match: %s\n' "$*" >&2
  exit "$status"
}

# ------------------------------------------------------------------------------------------------------------- the configuration

COMMANDS=()
NAMES=() # COMMANDS without pasted quotes and blanks
SUBSTRINGS=()
INTERVAL_MS=250

refuse() { die "$BAD_CONFIG" "$config_file:$line_number: $*"; }

warn() { ((++warnings > MAX_WARNINGS)) || log "warning: $config_file:$line_number: $*"; }

# TOKEN matches the next token: a key with its '=', a bracket, a comma, a string or a number.
readonly STRING=$'(\'[^\']*\'|"([^"\\\\]|\\\\.)*")'
readonly TOKEN="^([A-Za-z0-9_-]+[[:blank:]]*=|[][,]|$STRING|[0-9]+)[[:blank:]]*"
readonly ESCAPE='^([^\]*)\\(u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|[btnfr"\])(.*)$'
readonly UTF8=$'^([\x01-\x7f]|[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf][\x80-\xbf]|\xed[\x80-\x9f][\x80-\xbf]|\xf0[\x90-\xbf][\x80-\xbf][\x80-\xbf]|[\xf1-\xf3][\x80-\xbf][\x80-\xbf][\x80-\xbf]|\xf4[\x80-\x8f][\x80-\xbf][\x80-\xbf])*$'

# read_config sets COMMANDS, SUBSTRINGS and INTERVAL_MS. expect is the next token: key, value,
# entry, comma or end.
read_config() {
  local config_file=$1 line rest line_number=0 expect=key key='' seen=' ' text warnings=0 skipped='' full=''
  [[ -f $config_file || -p $config_file ]] || die "$BAD_CONFIG" "$config_file: no such file; name one with --config"
  [[ -r $config_file ]] || die "$BAD_CONFIG" "$config_file: not readable"
  IFS= read -r -N $((MAX_FILE_BYTES + 1)) text < <(tr '\0' '\1' <"$config_file" 2>/dev/null) || true # bash drops NUL bytes silently
  ((${#text} <= MAX_FILE_BYTES)) || die "$BAD_CONFIG" "$config_file: more than the limit of $MAX_FILE_BYTES bytes; shorten it"
  [[ $text != $'\xef\xbb\xbf'* ]] || text=${text:3} # byte order mark
  [[ ${text: -1} != $'\n' ]] || text=${text:0:-1}
  while IFS= read -r line; do
    line_number=$((line_number + 1))
    read_line
  done <<<"$text"
  [[ $expect == key ]] || refuse "$key: the array is not closed; add ']'"
  [[ -z $skipped ]] || ((${#COMMANDS[@]} + ${#SUBSTRINGS[@]})) || die "$BAD_CONFIG" "$skipped"
  ((warnings <= MAX_WARNINGS)) || log "warning: $config_file: $((warnings - MAX_WARNINGS)) more warnings"
}

read_line() {
  [[ ${line: -1} != $'\r' ]] || line=${line:0:-1}
  [[ $line != *[!\ -~]* || $line =~ $UTF8 && ! $line =~ [$'\x01'-$'\x08'$'\x0a'-$'\x1f'$'\x7f'] ]] ||
    refuse "a control character, or not UTF-8; save the file as UTF-8, with LF or CRLF"
  IFS=$' \t' read -r rest <<<"$line"
  while [[ -n $rest && $rest != '#'* ]]; do
    [[ ${rest:0:2} != $'\xc2\xa0' ]] || refuse "a no-break space; replace it by a plain one"
    [[ $rest =~ $TOKEN ]] || refuse "${key:-the file}: unexpected '${rest:0:80}'; see --help for the subset of TOML that this tool reads"
    rest=${rest:${#BASH_REMATCH[0]}}
    read_token "${BASH_REMATCH[1]}"
    # Entries over the limit are dropped together, because each token costs a copy of the line.
    if [[ -n $full && $expect == entry && $rest =~ ^(${STRING}[[:blank:]]*,[[:blank:]]*)+ ]]; then rest=${rest:${#BASH_REMATCH[0]}}; fi
  done
  [[ $expect != value ]] || refuse "$key: no value"
  [[ $expect != end ]] || expect=key key=''
}

read_token() {
  local example="${key:-match_commands} = [\"java\", \"idea\"]"
  [[ $key != poll_interval_ms ]] || example="$key = 250"
  case $expect:$1 in
    key:*=) read_key "${1%=}" ;;
    "value:[") [[ $key != poll_interval_ms ]] && expect=entry ;;
    value:[0-9]*) [[ $key == poll_interval_ms ]] && read_interval "$1" ;;
    entry:[\'\"]*) read_entry "$1" ;;
    comma:,) expect=entry ;;
    entry:] | comma:]) expect=end ;;
    *) false ;;
  esac || refuse "${key:-the file}: unexpected '$1'; an example: $example"
}

read_key() {
  key=${1%%[ $'\t']*}
  [[ $seen != *" $key "* ]] || refuse "$key: given twice; keep one"
  seen+="$key "
  expect=value
  case $key in
    match_commands | match_argv_substrings | poll_interval_ms) ;;
    *) refuse "unknown key \"$key\"; the keys are match_commands, match_argv_substrings and poll_interval_ms" ;;
  esac
}

read_interval() {
  if [[ $1 == 0* ]] || ! in_range "$1"; then refuse "$key: $1 is not a number from $MIN_INTERVAL_MS to $MAX_INTERVAL_MS"; fi
  INTERVAL_MS=$1
  expect=end
}

# in_range expects digits only. It checks their number first, because bash overflows at 64 bits.
in_range() { ((${#1} <= ${#MAX_INTERVAL_MS} && 10#$1 >= MIN_INTERVAL_MS && 10#$1 <= MAX_INTERVAL_MS)); }

# read_entry STRING adds a string, given with its quotes, to the current list, or skips it.
read_entry() {
  local entry=${1:1:${#1}-2} nul='' bare fault='' doubt='' shown
  expect=comma
  [[ $1 == \'* ]] || unescape
  shown=${entry:0:64}
  shown=\"${shown//[[:cntrl:]]/?}\"
  if ((${#COMMANDS[@]} + ${#SUBSTRINGS[@]} == MAX_ENTRIES)); then
    [[ -n $full ]] || warn "$key: the two lists have more than $MAX_ENTRIES entries; shorten them (skipped from $shown on)"
    full=1
    return
  fi
  strip "$entry"
  "check_$key" "$1"
  [[ ! ${bare,,} =~ ^comm($BLANKS)?: ]] || doubt='comm: only works in spec.killIfCommands; in this file, put the name alone into match_commands'
  [[ -z $nul && $entry != *$'\n'* ]] || fault='an entry is one line without NUL'
  if [[ -n $fault ]]; then
    : "${skipped:=$config_file:$line_number: $key: $shown: $fault}"
    warn "$key: $shown: $fault (skipped)"
    return
  fi
  [[ -z $doubt ]] || warn "$key: $shown: $doubt"
  if [[ $key == match_commands ]]; then COMMANDS+=("$entry") NAMES+=("$bare"); else SUBSTRINGS+=("$entry"); fi
}

# check_match_commands STRING sets fault if the entry cannot be used, and doubt if it is probably a
# mistake. A command line is none if the other list has it too, as the controller writes it.
check_match_commands() {
  [[ -n $bare ]] || fault='an empty string would match every process; remove it'
  [[ $bare != */* ]] || fault="a command name has no '/'; give the last part of the path, or use match_argv_substrings"
  [[ ! $bare =~ $MACHINERY && $bare != systemd && $bare != init ]] || fault="always runs on a node, so it can't show that the owner is back; remove it"
  [[ $bare == "$entry" ]] || doubt='has surrounding quotes or spaces, which are not needed; remove them'
  check_list_syntax
  [[ $bare != [=!]* ]] || doubt='is taken literally, because entries have no operators; give the name alone'
  [[ $bare != *[*?]* && $bare != ^* ]] ||
    doubt='is matched literally, not as a pattern; give the whole name, or search the arguments for its fixed part'
  [[ $bare != *' -'* && ($bare != *' '* || ${#bare} -le $COMM_BYTES) || ${text/"$1"/} == *"$1"* ]] ||
    doubt='is compared with the name of a program, without arguments; for a command line, use match_argv_substrings'
  [[ $bare != *[,\;]* ]] || doubt='is treated as one name, not a list; write each program as a separate entry'
}

check_match_argv_substrings() {
  [[ -n $entry ]] || fault='an empty string would match every process; remove it'
  check_list_syntax
  [[ $entry != *[*]* && $entry != ^* && $entry != [~]/* ]] ||
    doubt='is matched literally, without expanding *, ^ and ~; give only the fixed part'
  if [[ $entry == *[,\;]' '* || ${entry%%=*} == *[,\;]/* ]]; then
    doubt='is treated as one string, not a list; write each program as a separate entry'
  fi
  [[ $bare == "$entry" ]] || doubt='is matched including its surrounding quotes or spaces; remove them unless the arguments contain them'
}

check_list_syntax() {
  [[ $bare != *['|[]{}']* && $bare != '('* && $bare != '- '* ]] ||
    doubt='looks like a list or a pattern, but is matched literally; write each program as a separate entry'
}

# Blanks include no-break space, zero-width space and byte order mark; quotes the typographic ones.
readonly BLANKS=$'([ \t\r]|\xc2\xa0|\xe2\x80\x8b|\xef\xbb\xbf)+' QUOTE=$'([\'"`]|\xe2\x80[\x98\x99\x9c\x9d])'

# strip sets bare to an entry without the blanks and the pair of quotes around it.
strip() {
  trim "$1"
  [[ $bare =~ ^$QUOTE(.*)$QUOTE$ ]] || return 0
  local inner=${BASH_REMATCH[2]}
  [[ $inner =~ $QUOTE ]] || trim "$inner"
}

trim() {
  bare=$1
  [[ ! $bare =~ ^$BLANKS ]] || bare=${bare:${#BASH_REMATCH[0]}}
  [[ ! $bare =~ $BLANKS$ ]] || bare=${bare:0:-${#BASH_REMATCH[0]}}
}

# unescape replaces the escape sequences in entry. It sets nul for a NUL, which bash cannot store.
unescape() {
  local out='' char
  while [[ $entry == *\\* ]]; do
    [[ $entry =~ $ESCAPE ]] || refuse "$key: after a backslash, one of b t n f r \" \\ uXXXX UXXXXXXXX; or write '…', where it stands for itself"
    entry=${BASH_REMATCH[3]}
    char=${BASH_REMATCH[2]}
    out+=${BASH_REMATCH[1]}
    case $char in
      [uU]*) encode_utf8 "$((16#${char:1}))" ;;
      \") ;;
      *) printf -v char '%b' "\\$char" ;;
    esac
    out+=$char
  done
  entry=$out$entry
}

# encode_utf8 sets char. The \u of printf follows the locale, which is C here.
encode_utf8() {
  local n=$1 more bytes=() marks=(0 0xc0 0xe0 0xf0)
  ((n != 0)) || nul=1
  ((n < 0xd800 || n > 0xdfff && n <= 0x10ffff)) || refuse "$key: no character has the number of that \\u escape"
  more=$(((n >= 0x80) + (n >= 0x800) + (n >= 0x10000)))
  bytes=($((marks[more] | n >> 6 * more)))
  while ((more--)); do bytes+=($((0x80 | n >> 6 * more & 0x3f))); done
  printf -v char '\\x%02x' "${bytes[@]}"
  printf -v char '%b' "$char"
}

# ----------------------------------------------------------------------------------------------------------- one process in /proc

# read_stat sets state, parent, flags, threads and started of a process, or fails if the process has
# ended. The name may contain anything, but the last parenthesis always ends it.
read_stat() {
  local text='' fields
  { IFS= read -r -d '' text <"/proc/$1/stat"; } 2>/dev/null
  [[ $text == *')'* ]] || return 1
  read -r -a fields <<<"${text##*) }"
  state=${fields[0]} parent=${fields[1]} flags=${fields[6]} threads=${fields[17]} started=${fields[19]}
}

# lives reports whether the process runs. A zombie with other threads does.
lives() { read_stat "$1" && [[ $state != [Xx] ]] && { [[ $state != Z ]] || ((threads > 1)); }; }

# by_kernel reports whether the process is a kernel thread or a descendant of one. The kernel starts
# the program in core_pattern that way, and its arguments may contain the path of a pod's process.
by_kernel() {
  local pid=$1 state parent flags threads started
  while read_stat "$pid"; do
    ((! (flags & PF_KTHREAD))) || return 0
    ((parent > 1)) || return 1
    pid=$parent
  done
  return 1
}

# descends reports whether process $1 is process $2 or one of its descendants.
descends() {
  local pid=$1 state parent flags threads started
  while ((pid != $2)); do
    read_stat "$pid" && ((parent > 0)) || return 1
    pid=$parent
  done
}

# family reports whether a process is an ancestor or a descendant of this script. Their arguments
# contain the configuration file or the patterns.
family() { descends "$1" $$ || descends $$ "$1"; }

# depths has the depth of this script's cgroup namespace per hierarchy: the number of ".."
# components in the path of process 1.
declare -A depths=()

read_depths() {
  local line
  while IFS= read -r line; do
    strip_ups "${line#*:*:}"
    depths[${line%%:*}]=$ups
  done <"/proc/1/cgroup"
}

strip_ups() {
  path=$1 ups=0
  while [[ $path == /.. || $path == /../* ]]; do
    path=${path#/..}
    ups=$((ups + 1))
  done
}

# belongs_to_node reports whether a process belongs to a pod or is a component of the node. One
# matching line of its cgroup file is enough (cgroup v1 has several).
belongs_to_node() {
  local line path ups
  [[ ! $comm =~ $MACHINERY ]] || return 0
  while IFS= read -r line; do
    strip_ups "${line#*:*:}"
    ((ups >= ${depths[${line%%:*}]:-0})) || return 0
    [[ ! $path =~ $CONTAINER ]] || path=${path%%"${BASH_REMATCH[0]}"*}/container.scope
    [[ $path =~ $OWNERS_PATH || ! $path =~ $POD_PATH && ! $path =~ $MACHINERY_PATH ]] || return 0
  done 2>/dev/null <"/proc/$1/cgroup"
  return 1
}

# is_owners reports whether a process has a thread that does not exit and does not belong to the
# node. On cgroup v1 the kernel shows the cgroup "/" for a thread that exits.
is_owners() {
  local thread state parent flags threads started
  for thread in "$1" "/proc/$1/task/"*; do
    ! belongs_to_node "${thread##*/}" || return 1
    read_stat "${thread##*/}" && ((! (flags & PF_EXITING))) && return
  done
  return 1
}

# A kubelet's cgroup root consists of slices and plain directories. Below a session, a unit or a
# container, the same names are those of the owner's kind cluster.
readonly GROUP='(/[^/]+\.slice|/[^/.:]+)'
readonly CONTAINER='/[^/.:]*[0-9a-f]{32}/'
readonly OWNERS_PATH='^/(user\.slice|machine\.slice|machine|docker|lxc|libpod_parent)/'
readonly POD_PATH="^(/kata_overhead|/k8s\.io|$GROUP*(/kubepods|/([^/]*-)?kubepods\.slice|(/[^/]+\.service)?/([^/:]*-)?kubepods[^/:]*:[^/:]*:[^/:]*))(/|$)"
readonly SERVICES='(k0sworker|k0scontroller|kubelet|containerd|crio|5spot-guard|5spot-protect|5spot-network)'
# The arguments of the system's update services name packages and keyrings, and those of avahi show
# the host name.
readonly APT='apt-(daily|daily-upgrade|listchanges|news)|unattended-upgrades|esm-cache|ua-timer|update-notifier-(download|motd)'
readonly DNF='dnf5?-(makecache|automatic(-download|-install|-notifyonly)?)|dnf5daemon-server|rhsmcertd|rpm-ostreed(-automatic)?'
readonly UPDATES="($APT|$DNF|packagekit|flatpak-system-helper|fwupd(-refresh)?|snapd)\.service|snap-[^/]+\.mount|snap\.[^/.]+\.hook\.[^/]+\.scope"
readonly MACHINERY_PATH="^$GROUP+/$SERVICES\.service(/|$)|^$GROUP*/$SERVICES$|^/system\.slice/($UPDATES|avahi-daemon\.service)(/|$)"

# read_comm sets comm, without the newline that the kernel appends.
read_comm() {
  comm=''
  { IFS= read -r -d '' comm <"/proc/$1/comm"; } 2>/dev/null
  comm=${comm%$'\n'}
}

read_args() {
  args=()
  { mapfile -t -d '' args <"/proc/$1/cmdline"; } 2>/dev/null
}

# matches LIST PID reports whether the process matches an entry of LIST and is not ignored. It sets
# entry and comm. A process that ends in the meantime does not match, nor does one whose PID was
# reused.
matches() {
  local list=$1 pid=$2 state parent flags threads started born
  lives "$pid" || return 1
  born=$started
  read_comm "$pid"
  "first_$list" "$pid" && is_owners "$pid" && ! family "$pid" && ! by_kernel "$pid" || return 1
  read_stat "$pid" && [[ $started == "$born" ]]
}

# first_command reads arguments only if the name is not sufficient, because reading them can block.
# Node.js 24 and later replace their command name by that of the main thread.
first_command() {
  local program='' script='' original='' i name
  [[ ! $comm =~ ^$INTERPRETER$ && ${#comm} -lt $COMM_BYTES && $comm != *MainThread ]] || read_program "$1"
  [[ $comm != *MainThread ]] || original=${program##*/}
  for i in "${!COMMANDS[@]}"; do
    entry=${COMMANDS[i]}
    for name in "$entry" "${NAMES[i]-$entry}"; do
      if runs "$1" "$comm" "$name" || runs "$1" "${original:0:COMM_BYTES}" "$name"; then return 0; fi
    done
  done
  return 1
}

# runs PID COMM NAME reports whether a process with that command name is the program or script NAME.
runs() {
  local exe
  if [[ $2 != "${3:0:COMM_BYTES}" ]]; then
    [[ $script == */"$3" && $2 =~ ^$INTERPRETER$ ]]
  elif [[ ${#3} -gt $COMM_BYTES && ${program##*/} != "$3" && ${program##*\\} != "$3" && ${script##*/} != "$3" ]]; then
    exe=$(readlink "/proc/$1/exe" 2>/dev/null)
    [[ ${exe% (deleted)} == */"$3" ]]
  fi
}

# read_program sets program to argv[0] without env, and script to the first argument after it that
# is not an option, the value of one, or the "run" of `deno run`.
read_program() {
  local args arg previous=''
  read_args "$1"
  if [[ ${args[0]-} == env || ${args[0]-} == */env ]]; then
    args=("${args[@]:1}")
    while [[ ${args[0]-} == -* || ${args[0]-} == *=* ]]; do args=("${args[@]:1}"); done
  fi
  program=${args[0]-} script=''
  for arg in "${args[@]:1}"; do
    case $arg in
      --* | run) ;;
      -*c) return ;; # the next argument is code
      -*) ;;
      *) [[ $arg != */* && $previous =~ $TAKES_VALUE ]] || { script=$arg && return; } ;;
    esac
    previous=$arg
  done
}

first_substring() {
  local args joined IFS=' '
  read_args "$1"
  joined="${args[*]-}"
  for entry in "${SUBSTRINGS[@]}"; do
    [[ $joined != *"$entry"* ]] || return 0
  done
  return 1
}

# ------------------------------------------------------------------------------------------------------------------------- a sweep

# pattern LENGTH ENTRY… sets regex to an extended regular expression for the entries, cut to LENGTH.
# pgrep doubles the backslashes in names and, depending on its version, replaces bytes that are not
# printable ASCII by '?'. So the expression may match too much, but never too little.
# Each character is in brackets. Otherwise an agent on this host would find its entries in the
# arguments of pgrep, and reclaim the machine.
pattern() {
  local length=$1 entry i out=''
  shift
  for entry; do
    out+='|'
    for ((i = 0; i < length && i < ${#entry}; i++)); do
      case ${entry:i:1} in
        \\) out+='\\{1,2}' ;;
        ^) out+='\^' ;;
        [\ -~]) out+="[${entry:i:1}]" ;;
        *) out+=. ;;
      esac
    done
  done
  regex="(${out#|})"
}

# collect COMMAND… adds the PIDs that a command prints to found, and sets at from its lines "at PID".
# It fails if the command stalls. Reading the arguments of a process can block forever while its
# memory map is locked, and even SIGKILL may then have no effect, so the command is not awaited.
# $(…) would delay signals until the command ends, and bash skips a trap that is due during a break.
collect() {
  local output child status line
  exec {output}< <("$@" 2>/dev/null)
  child=$!
  while
    read -r -t "$STALL_SECONDS" -u "$output" line
    status=$? # above 128: timeout
    ((status == 0))
  do
    if [[ $line == 'at '* ]]; then at=${line#at }; else found+=("$line"); fi
  done
  exec {output}<&-
  if ((status > 128)); then
    kill -s "$STOP_SIGNAL" "$child" 2>/dev/null
  else
    wait "$child"
    line=$?
    ((line <= 1)) || die "$CANNOT_WATCH" "pgrep failed with status $line"
  fi
  ((status <= 128))
}

# walk LIST does the work of pgrep, and names each process before it reads its arguments.
walk() {
  local pid comm
  for pid in /proc/[0-9]*; do
    pid=${pid#/proc/}
    [[ $blocked != *" $1:$pid "* ]] || continue
    echo "at $pid"
    [[ $1 == substring ]] || { read_comm "$pid" && [[ $comm =~ ^($commands_regex)$ ]]; } || continue
    if "first_$1" "$pid"; then echo "$pid"; fi
  done
}

# candidates LIST OPTION REGEX sets found to the processes that may match. pgrep reads the arguments
# of all processes, whatever its options are, and prints nothing until it has.
candidates() {
  local at=''
  found=()
  if ((SECONDS >= retry_at)); then
    blocked=' '
    collect exec pgrep "$2" -- "$3" && return
    ((retry_at)) || log "pgrep is slow or hangs: reading /proc without it"
    retry_at=$((SECONDS + RETRY_SECONDS))
  fi
  until collect walk "$1"; do
    [[ -z $at ]] || blocked+="$1:$at "
    at=''
  done
}

# sweep COMMAND runs the command for each match, with pid, comm and entry set, until it succeeds.
# Names are checked first, because reading arguments is slower and can block.
sweep() {
  if ((${#COMMANDS[@]})); then
    candidates command -x "$commands_regex"
    for pid in "${found[@]}"; do matches command "$pid" && "$1" && return; done
  fi
  if ((${#SUBSTRINGS[@]})); then
    candidates substring -f "$substrings_regex"
    for pid in "${found[@]}"; do matches substring "$pid" && "$1" && return; done
  fi
  return 1
}

# log_match logs the process that has matched, and sets matched_at and reason for the request.
log_match() {
  now matched_at
  clean "process-match: $entry"
  printf -v comm '%q' "$comm"
  log_at "$matched_at" "match: pid $pid, name $comm, $reason"
}

# list_match logs each process once, and always fails so that the sweep continues. The request is
# that of the first match, as without --dry-run.
list_match() {
  if ((${#listed[@]} == 0)); then
    log_match
  elif [[ -z ${listed[pid]-} ]]; then
    (log_match)
  fi
  listed[pid]=1
  return 1
}

# note_ancestors names the listed programs that this script ignores because it runs inside them,
# such as an IDE with a terminal.
note_ancestors() {
  local pid=$$ comm entry state parent flags threads started
  while read_stat "$pid" && ((parent > 1)); do
    pid=$parent
    read_comm "$pid"
    if first_command "$pid" && is_owners "$pid"; then
      log "note: pid $pid, name ${comm@Q}, is ignored because it started this script; the agent would match it"
    fi
  done
}

# find_match logs the first match, or all matches with --once --dry-run. It fails if there is none.
find_match() {
  local listed=()
  if [[ -z $once || -z $dry_run ]]; then
    sweep log_match
    return
  fi
  sweep list_match
  note_ancestors
  ((${#listed[@]})) || return 1
  [[ $blocked == ' ' ]] || log "warning: process ${blocked##*:}cannot be read, so the list may be incomplete"
}

# pause MS waits in read, so that a signal takes effect immediately. Before bash 5.2, the timeout of
# read is a SIGALRM, which is lost if bash is delayed until it is due. The end of a pipe cannot be lost.
pause() {
  local seconds timer
  printf -v seconds '%d.%03d' $(($1 / 1000)) $(($1 % 1000))
  if ((BASH_RELEASE >= 502)); then
    read -r -t "$seconds" -u "$silence"
  else
    exec {timer}< <(exec sleep "$seconds")
    TMOUT=0 read -r -u "$timer"
    exec {timer}<&-
  fi
}

wait_for_match() {
  local found regex commands_regex substrings_regex letter retry_at=0 blocked=' '
  commands_regex="$INTERPRETER|.*MainThread"
  for letter in {a..z}; do commands_regex=${commands_regex//$letter/[$letter]}; done # as in pattern
  pattern "$COMM_BYTES" "${COMMANDS[@]}" "${NAMES[@]}"
  commands_regex+="|$regex"
  pattern "$PATTERN_BYTES" "${SUBSTRINGS[@]}"
  substrings_regex=$regex
  until find_match; do
    [[ -z $once || $blocked == ' ' ]] || die "$CANNOT_WATCH" "process ${blocked##*:}cannot be read and may match; no other does"
    [[ -z $once ]] || return 1
    [[ -n $dry_run$reporter ]] || start_reporter
    pause "$INTERVAL_MS"
  done
  return 0
}

# ----------------------------------------------------------------------------------------------------------------------- the request

# clean sets reason to at most 256 printable bytes, not cut inside a character. The controller does
# the same with the annotation.
clean() {
  reason=${1//[$'\x01'-$'\x1f'$'\x7f']/?}
  reason=${reason//$'\xc2'[$'\x80'-$'\x9f']/?}
  ((${#reason} > REASON_BYTES)) || return 0
  local end=$REASON_BYTES
  while [[ ${reason:end:1} == [$'\x80'-$'\xbf'] ]]; do end=$((end - 1)); done
  reason=${reason:0:end}
}

KUBECTL=(kubectl)

# kube runs kubectl in the background, so that a signal takes effect immediately. Its output is in
# $scratch/out and $scratch/err. The timeout is longer than the API server's own for a write, 34 s.
# Otherwise a slow admission webhook would make every attempt fail.
kube() {
  "${KUBECTL[@]}" --kubeconfig="$kubeconfig" --cache-dir="$scratch/cache" --request-timeout=40s "$@" >"$scratch/out" 2>"$scratch/err" &
  wait $!
}

readonly NODE_FIELDS="{.metadata.resourceVersion} {.metadata.uid} {.metadata.annotations.${PREFIX//./\\.}-requested}"

# attempt reads the Node and writes the request with the resourceVersion that it has read, so that a
# change in between is a conflict.
attempt() {
  local version uid requested
  kube get node "$node_name" -o "jsonpath=$NODE_FIELDS" || return
  IFS=' ' read -r version uid requested <"$scratch/out"
  [[ $requested != true ]] || die "$ALREADY_REQUESTED" "Node $node_name already carries a request; nothing is written"
  [[ ${node_uid:=$uid} == "$uid" ]] || die "$CANNOT_WRITE" "Node $node_name was replaced since the match; the request was not meant for the new one"
  kube annotate node "$node_name" --resource-version="$version" --overwrite \
    "$PREFIX-requested=true" "$PREFIX-reason=$reason" "$PREFIX-requested-at=$matched_at"
}

# read_error sets error to kubectl's error as one line, without the warnings and logs before it. Only an
# answer of the API server can have several lines.
read_error() {
  local answer=$'\n''((Error from server|The [^ ]+ ("[^"]*" )?is invalid|error: You must be logged in).*)'
  error=$'\n'$(<"$scratch/err")
  [[ ! $error =~ $answer ]] || error=${BASH_REMATCH[1]//$'\n'/ }
  error=${error##*$'\n'}
}

# refused reports whether the API server or kubectl has denied the request. Any other error (no
# answer, conflict, overload) is temporary.
refused() {
  [[ ! $1 =~ ^'Error from server ('(Conflict|TooManyRequests|InternalError|ServiceUnavailable|Timeout|ServerTimeout)\) ]] || return 1
  from_admission "$1" ||
    [[ $1 =~ \((NotFound|Forbidden|BadRequest|Invalid)\)|'must be logged in'|'error loading config file'|'invalid configuration' ]]
}

# from_admission reports whether an error is that of an admission policy or webhook, which chooses its
# reason or gives none. kubectl prints the reason Invalid as "is invalid".
from_admission() { [[ $1 =~ ^'The '.*' is invalid'|' denied '(the )?request ]]; }

# write_request retries until the request is written. It gives up only after several denials in a
# row, because an API server that is starting also denies requests. A policy or webhook gets more
# time, because it also denies them while it cannot decide.
write_request() {
  local node_uid='' delay=50 refusals=0 denied_seconds=0 since=$SECONDS took error last_error=''
  until attempt; do
    read_error
    if ! refused "$error"; then
      refusals=0
    elif from_admission "$error"; then
      # One slow attempt, or a suspend of the host, must not use up all of the time.
      took=$((SECONDS - since))
      denied_seconds=$((denied_seconds + (took < ADMISSION_SECONDS / 2 ? took : ADMISSION_SECONDS / 2)))
      ((denied_seconds < ADMISSION_SECONDS)) || die "$CANNOT_WRITE" "Node $node_name: $error"
    else
      ((++refusals < REFUSALS)) || die "$CANNOT_WRITE" "Node $node_name: $error"
    fi
    since=$SECONDS
    [[ $error == "$last_error" ]] || log "not written yet, trying again: $error"
    last_error=$error
    pause $((delay / 2 + RANDOM % (delay / 2 + 1)))
    delay=$((delay * 2 < 5000 ? delay * 2 : 5000))
  done
  log "requested: Node $node_name carries the request"
}

show_request() {
  printf 'would annotate Node %s\n' "${node_name:-(no --node-name)}"
  printf "  $PREFIX-%s: %s\n" requested true reason "$reason" requested-at "$matched_at"
}

# ------------------------------------------------------------------------------------------------------------------------- the state

# agent_is_armed STATE reports whether the state is that of an armed agent, and has not expired. The
# agent has the clock of this host, and renews it at least every 300 s.
agent_is_armed() {
  local now expired
  [[ $1 == *'"state":"armed"'* && $1 != *'"version":"reclaim-on-match.sh"'* ]] || return 1
  printf -v now '%(%s)T' -1
  printf -v expired '%(%Y-%m-%dT%H:%M:%S)T' $((now - 320))
  [[ ! $1 =~ \"renewedAt\":\"([^\"]*) || ${BASH_REMATCH[1]} > $expired ]]
}

# report_state writes this tool's state on the Node, unless the agent is armed there.
report_state() {
  local at state=armed
  ((${#COMMANDS[@]} + ${#SUBSTRINGS[@]})) || state=inert
  kube get node "$node_name" -o "jsonpath={.metadata.annotations.${PREFIX//./\\.}-agent-state}" || return
  ! agent_is_armed "$(<"$scratch/out")" || return 0
  now at
  kube annotate node "$node_name" --overwrite \
    "$PREFIX-agent-state={\"state\":\"$state\",\"mode\":\"poll\",\"version\":\"reclaim-on-match.sh\",\"renewedAt\":\"$at\",\"ownList\":true}"
}

# start_reporter renews the state in a process of its own, so that a slow API server delays no scan.
# That process ends with this script, also after SIGKILL.
start_reporter() {
  reporter=starting
  (
    reporter='' scratch=''
    trap '' INT # bash 4.4 can skip clean_up after Ctrl-C, so stop_reporter ends this process
    trap clean_up EXIT
    trap 'trap "" HUP "$STOP_SIGNAL"; exit' HUP "$STOP_SIGNAL"
    trap : PIPE # as in prepare
    make_scratch
    while lives $$; do
      if report_state; then
        failed=''
        pause "$RENEW_MS"
      else
        [[ -n ${failed-} ]] || log "state not reported, so the Node may get no pods; trying again: $(<"$scratch/err")"
        failed=1
        pause 5000
      fi
    done
  ) >/dev/null &
  reporter=$!
}

# stop_reporter repeats the signal, because bash can lose one, for example in a subshell that is starting.
stop_reporter() {
  [[ -n $reporter ]] || return 0
  [[ $reporter != starting ]] || reporter=$! # a signal has interrupted start_reporter
  while [[ $(jobs -pr) == "$reporter" ]] && kill -s "$STOP_SIGNAL" "$reporter" 2>/dev/null; do pause 5; done
  reporter=''
}

# ------------------------------------------------------------------------------------------------------------------ starting and ending

parse_flags() {
  local value
  while (($#)); do
    case $1 in
      --help | -h)
        usage
        exit
        ;;
      --once | --once=true) once=1 ;;
      --dry-run | --dry-run=true | --dry-run=client) dry_run=1 ;;
      --config | --node-name | --kubeconfig | --interval-ms)
        take_value "$1" "${2-}"
        shift
        ;;
      --config=* | --node-name=* | --kubeconfig=* | --interval-ms=*)
        value=${1#*=}
        [[ $value != [~]/* ]] || value=~/${value:2} # the caller's shell does not expand it after '='
        take_value "${1%%=*}" "$value"
        ;;
      --once=* | --dry-run=*) die "$BAD_USAGE" "${1%%=*} takes no value; give the flag alone, or leave it out" ;;
      *) die "$BAD_USAGE" "unknown argument '$1'; see --help" ;;
    esac
    shift
  done
}

take_value() {
  [[ -n $2 ]] || die "$BAD_USAGE" "$1 needs a value; see --help"
  case $1 in
    --config) config=$2 ;;
    --node-name) node_name=$2 ;;
    --kubeconfig) kubeconfig=$2 ;;
    --interval-ms) interval=$2 ;;
  esac
}

check_flags() {
  [[ -z $interval ]] || { [[ $interval != *[!0-9]* ]] && in_range "$interval"; } ||
    die "$BAD_USAGE" "--interval-ms: '$interval' is not a number from $MIN_INTERVAL_MS to $MAX_INTERVAL_MS"
  [[ -z $dry_run ]] || return 0
  [[ -n $node_name ]] || die "$BAD_USAGE" "--node-name is missing; give the name of this machine's Node, or use --dry-run"
  [[ $node_name =~ ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$ ]] || die "$BAD_USAGE" "--node-name: '$node_name' cannot be the name of a Node"
  [[ -n $kubeconfig ]] || find_kubeconfig /etc/systemd/system/k0sworker.service
  [[ -f $kubeconfig && -r $kubeconfig ]] || die "$BAD_USAGE" "--kubeconfig: $kubeconfig is not a readable file"
}

# find_kubeconfig UNIT also tries the --data-dir in the unit of k0s.
find_kubeconfig() {
  local unit='' data=/var/lib/k0s
  { IFS= read -r -d '' unit <"$1"; } 2>/dev/null
  [[ ! $unit =~ --data-dir[=\ \"]+([^[:space:]\"]+) ]] || data=${BASH_REMATCH[1]}
  for kubeconfig in "$data/kubelet.conf" /var/lib/k0s/kubelet.conf /etc/kubernetes/kubelet.conf; do
    [[ ! -e $kubeconfig ]] || return 0
  done
  die "$BAD_USAGE" "no kubelet credential in its usual places; name one with --kubeconfig"
}

check_tools() {
  local tool tools=(pgrep tr mktemp rm)
  ((BASH_RELEASE >= 404)) || die "$CANNOT_WATCH" "bash $BASH_VERSION is too old; 4.4 is needed"
  ((BASH_RELEASE >= 502)) || tools+=(sleep)
  for tool in "${tools[@]}"; do
    type -P "$tool" >/dev/null || die "$CANNOT_WATCH" "$tool is missing; install it"
  done
  [[ $(pgrep --version 2>&1) == *procps* ]] || die "$CANNOT_WATCH" "pgrep is not that of procps and may find less; install procps"
  [[ -n $dry_run ]] || find_kubectl
}

# find_kubectl falls back to the kubectl that is built into k0s, because a worker often has no other.
find_kubectl() {
  PATH=$PATH:$LOCAL_BIN # on RHEL, sudo removes it
  if type -P kubectl >/dev/null; then return; fi
  type -P k0s >/dev/null || die "$CANNOT_WATCH" "kubectl is missing; install it, or add the directory of k0s to PATH"
  KUBECTL=(k0s kubectl)
}

# check_view fails if other processes are hidden, by hidepid or a PID namespace. Otherwise nothing
# would ever match.
check_view() {
  local entry
  [[ -r /proc/1/comm ]] || die "$CANNOT_WATCH" "other users' processes are hidden (/proc mounted with hidepid); run as root"
  for entry in /proc/[0-9]*; do
    family "${entry#/proc/}" || return 0
  done
  die "$CANNOT_WATCH" "no process but this script's own can be seen; run it in the host's pid namespace"
}

# What clean_up has to remove.
reporter='' scratch=''

make_scratch() { scratch=$(mktemp -d) || die "$CANNOT_WRITE" "no temporary directory for kubectl; set TMPDIR to one that can be written"; }

# kill_tree kills kubectl and the wrappers above it. It spares the children of kubectl, such as a
# browser for a login. A wrapper has one thread, and kubectl has several. A stopped process starts no
# further ones. pgrep is not used, because it can hang, and the request may be waiting.
kill_tree() {
  local pid line state parent flags threads started
  kill -STOP "$1" || return
  if read_stat "$1" && ((threads == 1)); then
    for pid in /proc/[0-9]*; do
      read -r -n 48 line <"$pid/stat" # includes the parent; read_stat is too slow for all processes
      if [[ ${line-} == *" $1 "* ]] && read_stat "${pid#/proc/}" && ((parent == $1)); then kill_tree "${pid#/proc/}"; fi
    done
  fi
  kill -KILL "$1"
}

# clean_up ends the reporter and the newest child: kubectl, which is a job, or else a scan or a pause. A
# child that is just starting can miss a SIGTERM. kubectl is awaited, because it would create its cache again.
clean_up() {
  local child=${!:-0} state parent flags threads started
  trap '' HUP INT TERM
  read -r -t 1 </dev/null # cancels the timeout of an interrupted read, which would crash bash 5.2
  stop_reporter
  if [[ $(jobs -pr) == "$child" ]]; then
    kill_tree "$child" && wait "$child"
  elif read_stat "$child" && ((parent == BASHPID)); then
    kill -KILL "$child"
  fi
  [[ -z $scratch ]] || rm -rf -- "$scratch"
} 2>/dev/null

prepare() {
  (:) # until its first job, bash 5 keeps a record of every process substitution, which slows each scan
  trap clean_up EXIT
  trap 'exit 129' HUP
  trap 'exit 130' INT
  trap 'exit 143' TERM
  # The script outlives an SSH session without a terminal. Logging a match must not end it before the request.
  [[ -n $dry_run ]] || trap : PIPE
  exec {silence}<> <(:) # has no writer, so that a read with a timeout sleeps
  read_depths
}

main() {
  local config=/etc/5spot/reclaim.toml node_name='' kubeconfig='' interval='' once='' dry_run='' silence
  local pid comm entry reason matched_at
  parse_flags "$@"
  check_flags
  check_tools
  read_config "$config"
  INTERVAL_MS=$((10#${interval:-$INTERVAL_MS})) # 10# because a leading zero would mean an octal number
  check_view
  prepare
  log "armed: ${#COMMANDS[@]} command names, ${#SUBSTRINGS[@]} argument substrings, every $INTERVAL_MS ms"
  ((${#COMMANDS[@]} + ${#SUBSTRINGS[@]})) || log "both lists are empty: nothing can match"
  if ! wait_for_match; then log "nothing matched" && exit "$NOTHING_MATCHED"; fi
  if [[ -n $dry_run ]]; then
    show_request
    exit
  fi
  stop_reporter # its write would conflict with the request
  make_scratch
  write_request
}

# The tests source this file as a library. With bash -s and bash -c, BASH_SOURCE is not set, and if
# bash has found the file on PATH, $0 lacks the directory.
if [[ /${BASH_SOURCE[0]:-$0} == */"$0" ]]; then
  # bash -c takes its first argument for the script's name. A lost --dry-run would reclaim the machine.
  [[ $0 != --?* && $0 != -h ]] || set -- "$0" "$@"
  main "$@"
  exit
fi
