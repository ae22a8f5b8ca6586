# shellcheck shell=sh disable=SC2154
# The functions of join.sh that search the owner's processes for the entries of spec.killIfCommands.
# They only read /proc. Package match of the agent has the same rules.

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
  if is_system_service "$1"; then
    return 1
  fi
  read_status "$1"
  if [ "${parent:-0}" = 0 ]; then # it has ended, or it is init or kthreadd
    return 1
  elif [ "$state" = Z ] && [ "$threads" = 1 ]; then # with more threads, only the main one has ended
    return 1
  fi
  while [ "${parent:-1}" -gt 2 ]; do
    read_status "$root/proc/$parent"
  done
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

# print_arguments adds a dot, because the shell would drop final newlines of the last argument.
print_arguments() {
  tr "\000" " " <"$1/cmdline" || return
  echo .
}

# read_process reads the name of a process, and its arguments joined by one space. A name that
# contains a newline matches no entry. Node.js 24 renames its main thread; called is the name before.
read_process() {
  comm='' args='' program='' script='' called=''
  {
    IFS= read -r comm
    if IFS= read -r _; then
      comm=''
    fi
  } <"$1/comm"
  executable=$(readlink "$1/exe")
  status=$?
  if [ $status -gt 1 ]; then # 1 is for a process without an executable
    exit 1
  fi
  executable=${executable% (deleted)}
  read_script "$1"
  case $comm in *MainThread) called=${program##*/} ;; esac
  args=$(print_arguments "$1") || exit_unless_gone "$1/cmdline"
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
    while is_env_setting "${1-}"; do
      shift
    done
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
      *)
        script=$1
        return
        ;;
    esac
  done
}

arguments_contain() {
  case $args in *"$1"*) return 0 ;; esac
  return 1
}

# runs_script NAME reports whether the process interprets a script, which env may have started.
runs_script() {
  is_interpreter "${called:-$comm}" || return 1
  case $script in */"$1") return 0 ;; esac
  return 1
}

# has_long_name NAME is for names that the kernel truncates to 15 bytes. The arguments or the executable
# have the whole name.
has_long_name() {
  if [ ${#comm} -ne 15 ] || [ "${1#"$comm"}" = "$1" ]; then
    return 1
  fi
  case $1 in "${program##*/}" | "${program##*\\}" | "${script##*/}" | "${executable##*/}") return 0 ;; esac
  return 1
}

# matches ENTRY reports whether the process matches, by the same rules as the agent.
matches() {
  name=${1#* }
  case $1 in
    "argv "*) arguments_contain "$name" ;;
    "command $comm" | "command $called") return 0 ;;
    *) runs_script "$name" || has_long_name "$name" ;;
  esac
}

# names_and_arguments prints those of all processes as "PID/FILE:TEXT", and last the name of init.
names_and_arguments() (
  cd "$root/proc" || exit
  printf '%s\n' [0-9]*/comm [0-9]*/cmdline ./1/comm | xargs grep -asH '^' | tr '\000' ' '
)

# candidates prints the PIDs whose name or arguments contain an entry. It starts a few programs for
# all processes together, because one for each takes minutes on a host with 10,000 of them. It fails
# unless the last file, ./1/comm, has passed through the whole pipeline.
candidates() {
  names_and_arguments | awk -v data="$here/data" '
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

# ancestors sets started_by to the PIDs of this process and its ancestors, which include k0smotron's
# SSH session. $$ would leave out a subshell.
ancestors() {
  started_by=' '
  read -r parent _ </proc/self/stat
  while [ "${parent:-0}" -gt 1 ]; do
    started_by="$started_by$parent "
    read_status "/proc/$parent"
  done
}

# of_cluster PID... prints those that belong to the cluster's pods, to k0s or to our units. It reads
# all of them at once, so that a tenant cannot delay the search with many processes.
of_cluster() (
  groups=''
  if read_unit; then
    groups=$(each_pod_cgroup print_cgroup cpu)
  fi
  cd "$root/proc" || exit
  printf '%s/cgroup\n' "$@" |
    xargs grep -lsF -e "${groups:-:/k8s.io/}" -e :/k8s.io/ -e :/kata_overhead/ -e /k0sworker.service -e .slice/5spot- | tr -cs 0-9 ' '
)

print_cgroup() { printf ':/%s\n' "${1#"$top"}" | tr -s /; }

# refuse_program ENTRY PID prints the reason for a reclaim request, and exits with PROGRAM_RUNS. The
# process goes to the journal only: its PID changes, and it may be a program that is not listed, which
# the cluster must not learn about. Arguments are never logged, because they may contain secrets.
refuse_program() {
  case $1 in
    "argv "*) part=arguments cause="a program whose arguments contain ${1#* }" ;;
    *) part=name cause=${1#* } ;;
  esac
  say "Process $2 ($comm) matches \"${1#* }\" of spec.killIfCommands by its $part" 2>/dev/null
  printf 'process-match: %s\n' "${1#* }"
  refuse "$PROGRAM_RUNS" "$cause runs"
}

# check_programs exits with PROGRAM_RUNS if a process of the owner matches an entry.
check_programs() {
  set --
  while IFS= read -r line; do
    case $line in "command "* | "argv "*) set -- "$@" "$line" ;; esac
  done <"$here/data"
  if [ $# = 0 ]; then
    return 0
  fi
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
