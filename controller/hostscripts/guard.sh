#!/bin/sh
# Cleans a lent host that k0smotron does not clean, for example after a power cut or a change of its
# address. An API server that does not answer is never a reason.
# Usage: guard.sh watch|before-k0s [ROOT]. ROOT replaces / in tests.
# shellcheck source-path=SCRIPTDIR disable=SC2031
here=${0%/*} root=${2-} in_guard=true
. "$here/clean.sh"
. "$here/files.sh"
. "$here/units.sh"
machine=$(recorded machine)

# Seconds between two checks, before and after the Node has registered.
JOIN_INTERVAL=2 INTERVAL=10
# Seconds for which a deleted Node leaves the clean-up to k0smotron.
GONE_DELAY=20
# Seconds until a kubelet with a credential must have registered, and until k0s must be installed.
REGISTER_LIMIT=600 INSTALL_LIMIT=1800

setting() { sed -n "s/^ *$1: //p" "$data_dir/kubelet.conf"; }

# pem KEY prints the path of a certificate or key of the kubelet. Its kubeconfig has a path or data.
pem() {
  setting "$1" | grep . && return
  setting "$1-data" | base64 -d >"$record/$1.$$" && echo "$record/$1.$$"
}

# get PATH prints the answer of the API server. curl is cheaper than the kubectl in k0s, but optional.
get() {
  system curl -q --silent --max-time 8 --cacert "$(pem certificate-authority)" --cert "$(pem client-certificate)" \
    --key "$(pem client-key)" "$(setting server)$1"
  case $? in
    60) echo "x509: the certificate of the server is not trusted" ;;
    127) limit 20 "$k0s" kubectl --kubeconfig "$data_dir/kubelet.conf" get --raw "$1" 2>&1 ;;
  esac
  rm -f "$record"/*.$$
}

# node_name prints the name of the Node. The owner can rename the host while it is lent.
node_name() {
  { printf '%s\n' "$words" | sed -n 's/.*--hostname-override=\([^\\ "]*\).*/\1/p' | grep . || recorded hostname | tail -n 1; } | tr '[:upper:]' '[:lower:]'
}

# observe sets node to uninstalled, unknown, rejected, missing, present or replaced. It stores
# the first UID.
observe() {
  node=uninstalled
  read_unit && [ -e "$unit" ] && [ "$owner" = "$machine" ] || return 0
  [ -s "$record/unit" ] || cp "$unit" "$record/unit"
  node=unknown
  [ -s "$data_dir/kubelet.conf" ] || return 0
  remove_token
  name=$(node_name)
  answer=$(get "/api/v1/nodes/$name?pretty=false")
  case $answer in
    '{"kind":"Node",'*'"uid":"'*'"'*) uid=${answer#*\"uid\":\"} uid=${uid%%\"*} ;;
    '{"kind":"Status",'*"nodes \\\"$name\\\" not found"* | *"(NotFound): nodes \"$name\" not found") node=missing && return ;;
    *'"code":40'[13]* | *"(Unauthorized)"* | *"must be logged in"* | *"(Forbidden)"* | *x509:*) node=rejected && return ;;
    *) return ;;
  esac
  [ -s "$record/node" ] || { echo "$uid" >"$record/node" && limit 5 sync "$record/node"; }
  node=present
  [ ! -s "$record/node" ] || [ "$(cat "$record/node")" = "$uid" ] || node=replaced
}

# follow_profile lets cgroupRoot and systemReserved of a worker profile take effect, which the flags
# of the join would override. The profile is not on the host before k0s has started.
follow_profile() {
  [ ! -e "$record/profile-read" ] && [ -n "$(profile)" ] || return 0
  edit='' slice=$(recorded slice) memory=memory=$(recorded reserved)
  if [ -n "$slice" ] && profile | grep -q '^cgroupRoot: /.'; then
    edit="s|--[a-z-]*cgroup[a-z-]*=/${slice}[^\\\\ ]*||g;"
    rm -f "$drop_ins/10-5spot-priority.conf"
  fi
  pairs=$(profile | sed -n '/^systemReserved:/,/^[^ ]/s/^  \([a-z-]*\): "*\([0-9A-Za-z.]*\)"*$/\1=\2,/p' | tr -d '\n')
  if [ -n "$(recorded reserve)" ]; then merged=$pairs$memory; else merged=$memory,${pairs%,}; fi
  [ -z "$pairs" ] || edit="$edit s|--system-reserved=$memory |--system-reserved=$merged |"
  if [ -n "$edit" ] && [ "$(sed "$edit" "$unit")" != "$words" ]; then
    echo "Restarting k0s with the cgroupRoot and systemReserved of its worker profile"
    stop_k0s
    sed -i "$edit" "$unit"
    system systemctl daemon-reload
    system systemctl start --no-block k0sworker
  fi
  touch "$record/profile-read"
}

# owner_is_unheard reports whether a listed program runs while the agent cannot request the removal,
# because it has failed or its credential is rejected.
owner_is_unheard() {
  agent=$root/usr/local/bin/5spot-reclaim-agent
  [ -x "$agent" ] || return 1
  if [ "$node" != rejected ]; then
    ! system systemctl --quiet is-active 5spot-reclaim-agent && system systemctl --quiet is-enabled 5spot-reclaim-agent || return 1
  fi
  limit 20 "$agent" check >/dev/null 2>&1
  [ $? = 3 ]
}

leave() {
  echo "Removing the cluster from this machine: $1"
  clean_up
  exit
}

# watch counts its own pauses instead of reading the clock, which jumps when the host wakes up.
watch() {
  last='' waited=0 unheard=0
  while [ -d "$record" ]; do
    [ ! -e "$record/leaving" ] || leave "its clean-up is not complete"
    observe
    [ "$node" = "$last" ] || last=$node waited=0
    pause=$((waited < REGISTER_LIMIT ? JOIN_INTERVAL : INTERVAL))
    [ ! -s "$record/node" ] || pause=$INTERVAL REGISTER_LIMIT=$GONE_DELAY
    [ ! -s "$record/unit" ] || INSTALL_LIMIT=$GONE_DELAY
    case $node in
      replaced) leave "its Node has been replaced" ;;
      missing) [ $waited -lt $REGISTER_LIMIT ] || leave "its Node does not exist" ;;
      uninstalled) [ $waited -lt $INSTALL_LIMIT ] || leave "k0s is not installed" ;;
    esac
    if owner_is_unheard; then unheard=$((unheard + pause)); else unheard=0; fi
    [ $unheard -le $GONE_DELAY ] || leave "a listed program runs, and the agent cannot report it"
    [ "$node" = uninstalled ] || follow_profile
    system sleep $pause || exit
    waited=$((waited + pause))
  done
}

# before_k0s fails if the Node was deleted while k0s did not run, because the kubelet would register
# it again.
before_k0s() {
  node=unknown
  [ ! -s "$record/node" ] || observe
  case $node in missing | replaced)
    touch "$record/leaving"
    return 1
    ;;
  esac
  # At the first start, commands of the user may have renamed the host, the files of the join are no
  # longer needed, and the units must survive a power cut. Later files belong to the next attempt.
  [ ! -e "$root/run/5spot-join/cgroup-flags" ] || {
    printf 'hostname %s\n' "$(uname -n)" >>"$record/data"
    rm -rf "$root/run/5spot-join"
    limit 10 sync "$units/k0sworker.service" "$record/data"
  }
  prepare_slice || true
}

if [ "$1" = watch ]; then watch; else before_k0s; fi
