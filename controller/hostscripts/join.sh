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
# k0smotron retries without a pause whenever the stderr of a failed attempt changes. So only the text of a
# refusal goes there, through descriptor 3. It must not have a PID, a time or a measured figure.
exec 3>&2
if [ -z "${2-}" ]; then
  exec 2>&1
fi
. "$here/clean.sh"
. "$here/programs.sh"

values() { sed -n "s/^$1 //p" "$here/data"; }

# say logs a line for k0smotron, and to the journal for the owner. Entries contain text of a tenant.
say() {
  text=$(printf "%s" "$*" | tr -d "\000-\037\177") || text=$*
  printf "%s\n" "$text" >&2
  if ! logger -t 5spot-join -- "$text" 2>/dev/null; then
    printf "%s\n" "$text" | systemd-cat -t 5spot-join 2>/dev/null
  fi
}

refuse() {
  status=$1
  shift
  say "This machine does not join its cluster: $*" 2>&3
  exit "$status"
}

# repeat_failure exits with the status and text of a recent failure in start.sh. k0smotron tries again at
# once, and each attempt would download k0s.
repeat_failure() {
  { read -r status failed_at <"$root/run/5spot-join-failed"; } 2>/dev/null || return 0
  age=$(($(date +%s) - failed_at))
  if [ $age -ge 0 ] && [ $age -lt 90 ]; then
    sed 1d "$root/run/5spot-join-failed" >&3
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
  if desk_is_free; then
    return 0
  fi
  # The check runs in its own process, because reading the arguments of a process can block.
  timeout -s KILL 60 sh "$0" "$root" check-programs </dev/null 2>&3
  status=$?
  if [ $status = $PROGRAM_RUNS ]; then
    explain_desk
    exit $status
  elif [ $status != 0 ]; then
    refuse $UNCHECKED "the check for programs of killIfCommands failed with status $status"
  fi
}

if [ "${2-}" = check-programs ]; then
  # A read that blocks must not hold this script's stdout open, so the output is captured, too.
  output=$(check_programs 2>&1)
  status=$?
  errors=${output%%process-match: *}
  if [ "$errors" != "$output" ]; then
    printf '%s\n' "${output#"$errors"}"
  fi
  if [ -n "$errors" ]; then
    say "The check for programs of killIfCommands printed: $errors" 2>/dev/null
  fi
  exit $status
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
. "$here/podnetwork.sh"
. "$here/meminfo.sh"
. "$here/checks.sh"
. "$here/resources.sh"
. "$here/record.sh"
. "$here/place.sh"
. "$here/ingress.sh"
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
close_proxy_key
repeat_failure
reset_left_over
ancestors
echo "$started_by" >"$here/session" # for the check before k0s starts, which systemd runs
check_owner >/dev/null
if [ ! -w "$root/etc" ]; then
  refuse $WRITE_FAILED "/etc cannot be written"
fi
prepare_host
trap - EXIT
