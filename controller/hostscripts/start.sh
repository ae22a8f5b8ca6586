#!/bin/sh
# Finds out why a join fails. k0smotron reports only an exit status, and counts a k0s that exits at
# its start as a success. A host that fails is cleaned.
#   75 to 77  the owner has objected since the first check; see join.sh
#   80  the download server for k0s does not answer
#   81  k0s exits
#   82  k0s exits, and the host has cgroup v1
#   83  the API server of the cluster does not answer
#   84  the script from the sample of 1.5.0 gets no dedicated IP; stored objects call no-address
#   85 to 91  the Node gets no dedicated IP; see dedicated.sh
# Usage: start.sh address|download|k0s|no-address [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2031
NO_DOWNLOAD=80 K0S_EXITS=81 CGROUP_V1=82 NO_API_SERVER=83 NO_ADDRESS=84
# Seconds in which k0s gets its credential or exits. After them, only the network is checked.
START_LIMIT=15
here=${0%/*} root=${2-}
exec 3>&2 2>&1 # only the text of a failure goes to stderr; see join.sh
. "$here/clean.sh"
. "$here/files.sh"
machine=$(recorded machine)

# fail STATUS TEXT stores both, which join.sh repeats for a while unless it can check the cause.
fail() {
  { logger -t 5spot-join -- "The join has failed: $2"; } 2>/dev/null
  printf '%s\n' "$2" >&3
  clean_up
  rm -rf "$root/run/5spot-join"
  if [ "$1" -ge $NO_DOWNLOAD ]; then
    printf '%s\n' "$1 $(date +%s)" "$2" >"$root/run/5spot-join-failed"
  fi
  exit "$1"
}

# is_unreachable URL [COMMAND...] reports whether curl, started by a command if given, gets no
# connection. Any answer counts, also a slow one.
is_unreachable() {
  url=$1
  shift
  seconds=$(system "$@" curl --silent --head --location --insecure --connect-timeout 10 --max-time 20 \
    --output /dev/null --write-out '%{time_connect}' --url "$url")
  status=$?
  case $status:$seconds in
    [567]:*) return 0 ;;    # the name is unknown, or the connection has failed
    28:*[1-9]*) return 1 ;; # a timeout after the connection was made
    28:*) return 0 ;;
  esac
  return 1
} </dev/null

check_address() {
  cause=$(sh "$here/dedicated.sh" try 3>&-) || fail $? "$cause"
}

# check_download takes seconds where k0smotron's curl would try for a quarter of an hour. A host that
# has k0s can join without the download.
check_download() {
  url=$(recorded download)
  if [ -n "$url" ] && [ ! -x "$root$(recorded program)" ] && is_unreachable "$url"; then
    fail $NO_DOWNLOAD "the download server for k0s does not answer"
  fi
  if [ -n "$url" ]; then
    touch "$root$(recorded program)" 2>/dev/null # the download would use root's umask
  fi
}

check_service() {
  if ! system systemctl show --property=SubState k0sworker | grep -qE '=(auto-restart|failed)'; then
    return
  elif [ ! -e "$root/sys/fs/cgroup/cgroup.controllers" ] && ! grep -qs -e --ignore-pre-flight-checks "$unit"; then
    fail $CGROUP_V1 "k0s exits, and this host has cgroup v1; see sudo journalctl -u k0sworker"
  fi
  fail $K0S_EXITS "k0s exits; see sudo journalctl -u k0sworker"
}

# note_download completes the line of a k0s that the download has replaced.
note_download() {
  file=$(recorded program)
  if grep -qxF "old unknown $file" "$record/replaced"; then
    flush "$root$file"
    printf 'old %s %s\n' "$(checksum "$file")" "$file" >>"$record/replaced"
  fi
}

check_k0s() {
  read_unit || return 0
  note_download
  if [ ! -d "$root/run/systemd/system" ]; then # otherwise the guard asks, before k0s starts
    ask_owner
  fi
  server=$(server_in "$(recorded token)")
  for _ in $(seq $((START_LIMIT * 4))); do
    if [ -s "$record/leaving" ]; then
      fail "$(cat "$record/leaving")" "the check before the start of k0s has refused it"
    elif has_credential; then
      return
    fi
    system sleep 0.25
  done
  check_service
  if [ "$(recorded network)" = own ]; then
    set -- nsenter --net --mount --target "$(system systemctl show --value --property=MainPID k0sworker)"
  fi
  if [ -n "$server" ] && is_unreachable "$server" "$@" && ! has_credential; then
    fail $NO_API_SERVER "the API server $server does not answer"
  fi
}

case $1 in
  address) check_address ;;
  download) check_download ;;
  k0s) check_k0s ;;
  no-address) fail $NO_ADDRESS "the Node gets no dedicated IP" ;;
esac
exit 0
