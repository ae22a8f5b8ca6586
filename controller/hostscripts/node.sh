# shellcheck shell=sh disable=SC2154,SC2034
# The functions of guard.sh that ask the API server about the host's own Node, with the credential of
# the kubelet, and note the answer in the record.

# Seconds that one request may take.
REQUEST_LIMIT=8

setting() { sed -n "s/^ *$1: //p" "$data_dir/kubelet.conf"; }

# pem KEY prints the path of a certificate or key of the kubelet. Its kubeconfig has a path or data.
pem() {
  file=$(setting "$1")
  if [ -z "$file" ]; then
    file=$record/$1.$$
    setting "$1-data" | base64 -d >"$file"
  fi
  printf '%s\n' "$file"
}

kubectl() {
  limit $((REQUEST_LIMIT * 5 / 2)) ${k0s_pid:+nsenter --net --mount --target "$k0s_pid"} \
    "$k0s" kubectl --kubeconfig "$data_dir/kubelet.conf" --cache-dir=/dev/null --request-timeout=${REQUEST_LIMIT}s "$@"
}

# get PATH prints the answer of the API server. curl is cheaper than the kubectl in k0s, but the host
# may lack it, and before 7.86 it ignores the address ranges in NO_PROXY.
get() {
  if body=$(system ${k0s_pid:+nsenter --net --mount --target "$k0s_pid"} curl -q --silent --max-time $REQUEST_LIMIT \
    --cacert "$(pem certificate-authority)" --cert "$(pem client-certificate)" --key "$(pem client-key)" "$(setting server)$1"); then
    printf '%s\n' "$body"
  else
    kubectl get --raw "$1" 2>&1
  fi
  rm -f "$record"/*.$$
}

# needs_dedicated_ip reports whether the next request has to come from the dedicated IP, which may be
# the only address that reaches the API server. last is the result of the last request, and k0s_pid is
# set if that came from the dedicated IP.
needs_dedicated_ip() {
  case $last in
    unknown) [ -z "$k0s_pid" ] ;;            # there was no answer, so try the other address
    untrusted) return 0 ;;                   # the host's own network may lead to another server
    missing | rejected) [ -n "$k0s_pid" ] ;; # keep the address that has reached the API server
    *) return 1 ;;
  esac
}

# choose_network sets k0s_pid to a process in whose network the next request is made. It is empty for
# the network of the host, and while k0s does not run. For example, the office firewall may let only the
# dedicated IP reach the API server. From the host's address alone, the guard would then miss a deleted
# Node, and end a healthy loan after 12 hours of silence. The host's address comes first, because it
# also works when k0s is stopped or the DHCP lease is lost.
choose_network() {
  if [ "$network" = own ] && needs_dedicated_ip; then
    k0s_pid=$(system systemctl show --value -p MainPID k0sworker | grep -vx 0)
  else
    k0s_pid=''
  fi
}

# node_name prints the name of the Node. The owner can rename the host while it is lent.
node_name() {
  name=$(printf '%s\n' "$words" | sed -n 's/.*--hostname-override=\([^\\ "]*\).*/\1/p')
  if [ -z "$name" ]; then
    name=$(recorded hostname | tail -n 1)
  fi
  printf '%s\n' "$name" | tr '[:upper:]' '[:lower:]'
}

# is_installed reports whether k0s is installed for this Machine, and reads its unit.
is_installed() { read_unit && [ -e "$unit" ] && [ "$owner" = "$machine" ]; }

# keep_iptables copies the iptables of k0s, which custom clean-up commands delete before the firewall
# is restored. The host's own iptables may be too old to read the rules that kube-router has written.
keep_iptables() {
  original=$data_dir/bin/xtables-nft-multi copy=$record/xtables-nft-multi
  if [ -e "$copy" ] || [ ! -x "$original" ]; then
    return
  fi
  cp "$original" "$copy.$$" || return
  flush "$copy.$$"
  mv "$copy.$$" "$copy"
}

# observe sets node to uninstalled, unknown, rejected, untrusted, missing, present or replaced.
observe() {
  if ! is_installed; then
    node=uninstalled
    return
  fi
  if [ ! -s "$record/unit" ]; then
    cp "$unit" "$record/unit"
  fi
  if [ "$cleaned_by" != controller ]; then
    keep_iptables
  fi
  node=unknown
  if has_credential; then
    remove_token
    read_node
  fi
}

read_node() {
  name=$(node_name)
  answer=$(get "/api/v1/nodes/$name?pretty=false")
  case $answer in
    '{"kind":"Node",'*'"uid":"'*'"'*)
      compare_uid
      note_armed
      note_expected
      ;;
    '{"kind":"Status",'*"nodes \\\"$name\\\" not found"* | *"(NotFound): nodes \"$name\" not found") node=missing ;;
    *'"code":40'[13]* | *"(Unauthorized)"* | *"must be logged in"* | *"(Forbidden)"*) node=rejected ;;
    *x509:*) node=untrusted ;;
  esac
}

# compare_uid compares the Node in the answer with the first one, whose UID it stores.
compare_uid() {
  uid=${answer#*\"uid\":\"}
  uid=${uid%%\"*}
  if [ ! -s "$record/node" ]; then
    echo "$uid" >"$record/node"
    flush "$record/node"
  fi
  node=present
  if [ -s "$record/node" ] && [ "$(cat "$record/node")" != "$uid" ]; then
    node=replaced
  fi
}

# set_mark NAME and clear_mark NAME change a mark in the record. They start no program if it is right.
set_mark() {
  if [ ! -e "$record/$1" ]; then
    touch "$record/$1"
  fi
}

clear_mark() {
  if [ -e "$record/$1" ]; then
    rm "$record/$1"
  fi
}

# note_armed ends stand_in once the Node has an armed agent or shell tool, or a label that turns them off.
note_armed() {
  case $answer in
    *'\"state\":\"armed\"'* | *'\"state\":\"request'*) set_mark armed ;;
    *'/reclaim-agent":"enabled"'*) ;;
    *'/reclaim-agent":"'*) set_mark armed ;;
  esac
}

# note_expected notes whether an agent should run. The shell tool replaces it until the Node gets the taint.
note_expected() {
  case $answer in
    *'/reclaim-agent":"enabled"'*'/agent-not-armed"'*) set_mark agent-expected ;;
    *'\"version\":\"reclaim-on-match.sh\"'*) clear_mark agent-expected ;;
    *'/reclaim-agent":"enabled"'*) set_mark agent-expected ;;
    *) clear_mark agent-expected ;;
  esac
}
