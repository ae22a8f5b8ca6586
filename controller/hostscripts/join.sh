#!/bin/sh
# Checks on the workstation whether it may join its cluster now, and prepares it if so. k0smotron runs
# this script before it installs k0s. If the exit status is not 0, the machine does not join, and
# k0smotron tries again later.
#   75  a program of spec.killIfCommands runs, and the desk is not free
#   76  /etc/5spot/keep exists
#   77  the host could not be checked
#   80 to 91  an attempt has just failed; see start.sh
#   103 to 119  the causes that are named below
# Usage: join.sh [ROOT [check-owner [ignore-keep]]]. ROOT replaces / in tests. With check-owner, it
# only looks for the causes 75 to 77, and prints the reason for a reclaim request. The file "data" in
# the same directory has one value per line, after a key.
# shellcheck source-path=SCRIPTDIR
PROGRAM_RUNS=75 KEPT=76 UNCHECKED=77
ON_BATTERY=103 MEMORY_IN_USE=104 DISK_FULL=105 FIREWALL_AT_RISK=106 FIREWALL_UNTESTED=107
PORT_IN_USE=108 OTHER_K0S=109 OTHER_KUBELET=110 FOREIGN_FILES=111 RESERVE_TOO_LARGE=112
NO_MOUNT_NAMESPACE=113 PATH_HIDDEN=114 NO_NFTABLES=115 WRITE_FAILED=116 RESET_FAILED=117
TOOL_MISSING=118 FIREWALL_UNLISTED=119
here=${0%/*} root=${1-}
. "$here/clean.sh"

values() { sed -n "s/^$1 //p" "$here/data"; }

# say logs a line for k0smotron, and to the journal for the owner. Entries contain text of a tenant.
say() {
  text=$(printf "%s" "$*" | tr -d "\000-\037\177") || text=$*
  printf "%s\n" "$text" >&2
  { logger -t 5spot-join -- "$text" || printf "%s\n" "$text" | systemd-cat -t 5spot-join; } 2>/dev/null
}

refuse() {
  status=$1
  shift
  say "This machine does not join its cluster: $*"
  exit "$status"
}

# exit_unless_gone FILE ends the scan after a failed read, unless the cause is that the process has ended.
exit_unless_gone() {
  if [ -e "$1" ]; then
    exit 1
  fi
}

# read_status reads the state, parent and number of threads of a process. The read of bash would miss
# lines, because it seeks after each, and the kernel then generates the file again.
read_status() {
  fields=$(awk '/^(State|PPid|Threads):/ { print $2 }' "$1/status" 2>/dev/null) || exit_unless_gone "$1/status"
  # shellcheck disable=SC2086 # a letter and two numbers
  set -- $fields
  state=${1-} parent=${2-} threads=${3-}
}

# is_owners reports whether a process can belong to the owner. It excludes zombies, processes that
# the kernel started, container runtimes, the system's updates and avahi.
is_owners() {
  case $comm in k0s | kubelet | containerd | containerd-shim | crio | conmon | runc | crun | "runc:["* | 5spot-reclaim-a) return 1 ;; esac
  if is_system_service "$1"; then return 1; fi
  read_status "$1"
  if [ "${parent:-0}" = 0 ]; then # it has ended, or it is init or kthreadd
    return 1
  elif [ "$state" = Z ] && [ "$threads" = 1 ]; then # with more threads, only the main one has ended
    return 1
  fi
  while [ "${parent:-1}" -gt 2 ]; do read_status "$root/proc/$parent"; done
  [ "$parent" != 2 ] || ! is_kernel_thread "$root/proc/2"
}

# is_system_service reports whether a process belongs to an update service of the host, whose
# arguments name packages and keyrings, or to avahi, whose arguments show the host name. A unit of
# the same name in a user's systemd is the owner's.
is_system_service() {
  apt='apt-(daily|daily-upgrade|listchanges|news)|unattended-upgrades|esm-cache|ua-timer|update-notifier-(download|motd)'
  dnf='dnf5?-(makecache|automatic(-download|-install|-notifyonly)?)|dnf5daemon-server|rhsmcertd|rpm-ostreed(-automatic)?'
  services="($apt|$dnf|packagekit|flatpak-system-helper|fwupd(-refresh)?|snapd|avahi-daemon)\.service"
  grep -Eqs "^[0-9]+:[^:]*:/system\.slice/($services|snap-[^/]+\.mount|snap\.[^/.]+\.hook\.[^/]+\.scope)(/|$)" "$1/cgroup"
}

# is_kernel_thread reads the flag PF_KTHREAD. In WSL 2 and LXC, PID 2 is an ordinary process.
is_kernel_thread() {
  flags=$(sed 's/.*) //' "$1/stat" 2>/dev/null | awk '{ print $7 }')
  [ $((${flags:-0} & 0x200000)) -ne 0 ]
}

is_interpreter() {
  set -- "${1%%[0-9.]*}"
  case ${1%-} in
    sh | ash | bash | csh | dash | fish | ksh | mksh | nu | pwsh | tcsh | zsh | bun | deno | gjs | node | nodejs | qjs) ;;
    pypy | python | uv | expect | guile | julia | lua | luajit | perl | php | racket | raku | ruby | ruby-mri | tclsh | wish) ;;
    *) return 1 ;;
  esac
}

# read_process reads the name of a process, and its arguments joined by one space. A name that
# contains a newline matches no entry. Node.js 24 renames its main thread; called is the name before.
read_process() {
  comm='' args='' program='' script='' called=''
  { IFS= read -r comm && IFS= read -r _ && comm=''; } <"$1/comm"
  executable=$(readlink "$1/exe")
  if [ $? -gt 1 ]; then # 1 is for a process without an executable
    exit 1
  fi
  executable=${executable% (deleted)}
  read_script "$1"
  case $comm in *MainThread) called=${program##*/} ;; esac
  args=$(tr "\000" " " <"$1/cmdline" && echo .) || exit_unless_gone "$1/cmdline"
  args=${args%.}
  args=${args% }
} 2>/dev/null

# is_env_setting ARGUMENT reports whether env takes it for an option or a variable.
is_env_setting() {
  case $1 in -* | *=*) return 0 ;; esac
  return 1
}

# read_script sets program to the first argument, and script to the file that an interpreter runs.
# It skips env and its options.
read_script() {
  lines=$(tr "\000\n" "\n " <"$1/cmdline") || exit_unless_gone "$1/cmdline"
  set -f
  IFS='
'
  # shellcheck disable=SC2086 # one word for each argument
  set -- $lines
  unset IFS
  set +f
  if [ "${1##*/}" = env ]; then
    shift
    while is_env_setting "${1-}"; do shift; done
  fi
  program=${1-}
  while [ $# -gt 1 ]; do
    shift
    case $1 in
      -W | -X | -I | -r | --require | --import | --loader | -o | -[!-]*o)
        # In some interpreters these options take a value. Skip it, unless it is a path.
        if [ $# -gt 1 ] && [ "$2" = "${2#*/}" ]; then
          shift
        fi
        ;;
      --* | run) ;;
      -*c) return ;; # the code is an argument, so there is no script
      -*) ;;
      *) script=$1 && return ;;
    esac
  done
}

# matches ENTRY reports whether the process matches, by the same rules as the agent. The kernel
# truncates names to 15 bytes, so longer ones are compared with the arguments. A script that env has
# started is also only named there.
matches() {
  name=${1#* }
  case $1 in
    "argv "*) case $args in *"$name"*) ;; *) return 1 ;; esac ;;
    "command $comm" | "command $called") ;;
    *)
      is_interpreter "${called:-$comm}" && case $script in */"$name") return ;; esac
      [ ${#comm} -eq 15 ] && [ "${name#"$comm"}" != "$name" ] || return 1
      case $name in "${program##*/}" | "${program##*\\}" | "${script##*/}" | "${executable##*/}") ;; *) return 1 ;; esac
      ;;
  esac
}

# candidates prints the PIDs whose name or arguments contain an entry. It starts a few programs for
# all processes together, because one for each takes minutes on a host with 10,000 of them. It fails
# unless the last file, ./1/comm, has passed through the whole pipeline.
candidates() {
  (cd "$root/proc" && printf '%s\n' [0-9]*/comm [0-9]*/cmdline ./1/comm | xargs grep -asH '^') | tr '\000' ' ' | awk -v data="$here/data" '
    function judge(  pid, hit, i) {
      pid = file + 0
      if (file ~ /comm$/) { hit = (text in names); renamed[pid] = (text ~ /MainThread $/) }
      else for (i = 1; i <= n && !hit; i++) hit = index(text, parts[i]) || (renamed[pid] && index("/" text, parts[i]))
      if (hit) print pid
    }
    BEGIN {
      while ((getline line <data) > 0) {
        if (sub(/^argv /, "", line)) parts[++n] = line
        else if (sub(/^command /, "", line)) { names[substr(line, 1, 15) " "]; parts[++n] = "/" line " " }
      }
    }
    {
      colon = index($0, ":")
      if (substr($0, 1, colon - 1) != file) { judge(); file = substr($0, 1, colon - 1); text = "" }
      text = text substr($0, colon + 1) " "
    }
    END { exit (file != "./1/comm") }'
}

# ancestors sets started_by to the PIDs of this script and its ancestors, which include k0smotron's
# SSH session.
ancestors() {
  started_by=' ' parent=$$
  while [ "${parent:-0}" -gt 1 ]; do
    started_by="$started_by$parent "
    read_status "/proc/$parent"
  done
}

# of_cluster PID... prints those that belong to the cluster's pods, to k0s or to our units. It reads
# all of them at once, so that a tenant cannot delay the search with many processes.
of_cluster() (
  groups=$(read_unit && each_pod_cgroup print_cgroup cpu)
  cd "$root/proc" || exit
  printf '%s/cgroup\n' "$@" |
    xargs grep -lsF -e "${groups:-:/k8s.io/}" -e :/k8s.io/ -e :/kata_overhead/ -e /k0sworker.service -e .slice/5spot- | tr -cs 0-9 ' '
)

print_cgroup() { printf ':/%s\n' "${1#"$top"}" | tr -s /; }

# refuse_program ENTRY PID prints the reason for a reclaim request, and exits with PROGRAM_RUNS. The
# name of the process goes to the journal only: it may be a program that is not listed, which the
# cluster must not learn about. Arguments are never logged, because they may contain secrets.
refuse_program() {
  case $1 in
    "argv "*) part=arguments cause="a program whose arguments contain ${1#* }" ;;
    *) part=name cause=${1#* } ;;
  esac
  say "Process $2 ($comm) matches \"${1#* }\" of spec.killIfCommands by its $part" 2>/dev/null
  printf 'process-match: %s\n' "${1#* }"
  refuse $PROGRAM_RUNS "$cause runs (process $2)"
}

# check_programs exits with PROGRAM_RUNS if a process of the owner matches an entry.
check_programs() {
  set --
  while IFS= read -r line; do
    case $line in "command "* | "argv "*) set -- "$@" "$line" ;; esac
  done <"$here/data"
  [ $# -gt 0 ] || return 0
  pids=$(candidates) || exit
  ancestors
  # shellcheck disable=SC2086 # one argument for each process
  ignored=$started_by$(cat "$root/run/5spot-join/session" 2>/dev/null)$(of_cluster $pids)
  for pid in $pids; do
    case $ignored in *" $pid "*) continue ;; esac
    process=$root/proc/$pid
    read_process "$process"
    for entry; do
      if matches "$entry" && is_owners "$process"; then
        refuse_program "$entry" "$pid"
      fi
    done
  done
}

# repeat_failure exits with the status of a recent failure in start.sh. k0smotron tries again at
# once, and each attempt would download k0s.
repeat_failure() {
  { read -r status failed_at <"$root/run/5spot-join-failed"; } 2>/dev/null || return 0
  age=$(($(date +%s) - failed_at))
  if [ $age -ge 0 ] && [ $age -lt 90 ]; then
    exit "$status"
  fi
  rm -f "$root/run/5spot-join-failed"
}

# check_owner [ignore-keep] refuses while the owner keeps or uses the machine.
check_owner() {
  if [ -e "$root/etc/5spot/keep" ] && [ "${1-}" != ignore-keep ]; then
    echo "keep: /etc/5spot/keep exists"
    refuse $KEPT "/etc/5spot/keep exists; remove it to lend the machine again"
  elif [ ! -r "$root/proc/1/comm" ]; then
    refuse $UNCHECKED "the processes in /proc cannot be read"
  fi
  # The check runs in its own process, because reading the arguments of a process can block.
  desk_is_free || timeout -s KILL 60 sh "$0" "$root" check-programs </dev/null
  status=$?
  if [ $status = $PROGRAM_RUNS ]; then
    explain_desk
    exit $status
  elif [ $status != 0 ]; then
    refuse $UNCHECKED "the check for programs of killIfCommands failed with status $status"
  fi
}

if [ "${2-}" = check-programs ]; then
  check_programs
  exit
fi
. "$here/desk.sh"
if [ "${2-}" = check-owner ]; then
  check_owner "${3-}"
  exit
fi
. "$here/files.sh"
. "$here/network.sh"
. "$here/units.sh"
. "$here/isolation.sh"
. "$here/firewall.sh"
. "$here/checks.sh"
. "$here/prepare.sh"
trap withdraw EXIT
for tool in sed tr readlink timeout awk grep xargs find sort; do
  if ! command -v $tool >/dev/null; then
    refuse $TOOL_MISSING "the program $tool is missing"
  fi
done
machine=$(values machine) cluster=$(values cluster)
if [ -z "$machine" ]; then
  refuse $UNCHECKED "$here/data cannot be read"
fi
repeat_failure
reset_left_over
ancestors && echo "$started_by" >"$here/session" # for the check before k0s starts, which systemd runs
check_owner >/dev/null
if [ ! -w "$root/etc" ]; then
  refuse $WRITE_FAILED "/etc cannot be written"
fi
prepare_host
trap - EXIT
