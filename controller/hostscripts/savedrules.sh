# shellcheck shell=sh disable=SC2154
# The functions of network.sh for firewall rules that are saved during a loan. The cluster's rules name IP
# sets and counters that do not exist after a boot, so the whole file would fail to load.
#
# They replace a file of the owner. After any error, they leave it as it is.

# The files from which Debian, Arch Linux and RHEL load the rules at a boot.
SAVED_RULES='/etc/iptables/rules.v4 /etc/iptables/rules.v6 /etc/iptables/iptables.rules
  /etc/iptables/ip6tables.rules /etc/sysconfig/iptables /etc/sysconfig/ip6tables
  /etc/nftables.conf /etc/sysconfig/nftables.conf'

# Seconds for which a file must stay unchanged, because a save writes one table after the other.
SAVE_DELAY=2

# without_cluster FILE prints saved rules without those of the cluster and of 5-Spot.
without_cluster() {
  if is_from_nft "$1"; then
    without_loan_tables "$1"
  else
    without_clusters_lines "$1"
  fi
}

# without_clusters_lines FILE does that for the output of iptables-save. The input of awk names the cluster's
# rules and chains. With iptables-save -c, each rule begins with its counters.
without_clusters_lines() {
  sed 's/^\[[0-9:]*\] //' "$1" | undo_rules | awk -v saved="$1" -v comments="$FORWARD_RULES" '
    function is_clusters(line,  word) {
      sub(/^\[[0-9:]*\] /, "", line)
      split(line, word)
      if (line ~ /^:/) return (table, substr(word[1], 2)) in chains
      if (line !~ /^-A /) return 0
      if ((table, line) in rules || (table, word[2]) in chains) return 1
      if (word[2] != "FORWARD") return 0
      return line ~ comments || line ~ / ! -i kube-bridge -m physdev .* --comment "?(by-)?5spot"? /
    }
    /^\*/ { table = $0 }
    /^-D / { rules[table, "-A" substr($0, 3)] }
    /^-X / { chains[table, $2] }
    END {
      while ((status = (getline line <saved)) > 0) {
        if (line ~ /^\*/) table = line
        if (!is_clusters(line)) print line
      }
      exit (status < 0)
    }'
}

has_clusters_rules() { [ "$(without_cluster "$1" | grep -c '')" -lt "$(grep -c '' "$1")" ]; }

# is_complete FILE DRAFT reports whether the draft has all of the owner's rules, and no unfinished table.
is_complete() {
  if is_from_nft "$1"; then
    may_omit_loan_tables "$1" || return
    would_load "$2"
  else
    grep -E '^([*]|COMMIT)' "$2" | tail -n 1 | grep -q ^COMMIT
  fi
}

# fingerprint FILE prints a word that changes with the content, the time, the mode or the owner.
fingerprint() {
  {
    stat -c '%i %a %u %g %y' "$1"
    cat "$1"
  } | cksum | tr ' ' -
}

# may_be_from_loan FILE reports whether a file is newer than the join. While the clock is set back to before
# the join, any file may be.
may_be_from_loan() {
  if [ "$(date +%s)" -lt "$(stat -c %Y "$record/settings")" ]; then
    return 0
  fi
  [ -n "$(find "$1" -newer "$record/settings")" ]
}

# saved_during_loan prints "FINGERPRINT PATH" for each such file that has rules of the cluster.
saved_during_loan() {
  for name in $SAVED_RULES; do
    if [ ! -f "$root$name" ]; then
      continue
    fi
    file=$(resolved "$root$name")
    if may_be_from_loan "$file" && has_clusters_rules "$file"; then
      printf '%s %s\n' "$(fingerprint "$file")" "$file"
    fi
  done
}

# write_draft FILE DRAFT writes the owner's rules to the disk, with the attributes of the file. It reads
# them back, because not every awk reports a full disk.
write_draft() {
  rm -f "$2"
  cp -a "$1" "$2" || return 1
  without_cluster "$1" >"$2" || return 1
  without_cluster "$1" | cmp -s - "$2" || return 1
  is_complete "$1" "$2" || return 1
  limit 60 sync "$2"
}

# replace_saved FINGERPRINT FILE DRAFT replaces a file in one step, unless it has changed. The original stays
# as a hard link, which also gets whatever a stalled save still writes.
replace_saved() {
  [ "$(fingerprint "$2")" = "$1" ] || return 1
  write_draft "$2" "$3" || return 1
  ln -f "$2" "$2.5spot-original" || return 1
  [ "$(fingerprint "$2")" = "$1" ] || return 1
  mv "$3" "$2" || return 1
  flush "${2%/*}/"
}

# warn_once FINGERPRINT FILE logs that a file keeps rules of the cluster, unless it has changed since. The mark
# is an empty file, because the disk may be full.
warn_once() {
  if [ -e "$record/unmended-$1" ] || [ "$(fingerprint "$2")" != "$1" ]; then
    return
  fi
  touch "$record/unmended-$1"
  system logger -t 5spot-guard "${2#"$root"} has rules of the cluster, so the next boot may load no firewall. Save the rules again after the loan."
}

# mend_saved FINGERPRINT FILE replaces a file and logs the result. While the owner's Kubernetes runs, the
# cluster's chains stay in the file, because they have the same names.
mend_saved() {
  if ! replace_saved "$1" "$2" "$2.5spot-new"; then
    warn_once "$1" "$2"
  elif owner_runs_kubernetes; then
    warn_once "$(fingerprint "$2")" "$2"
  else
    name=${2#"$root"}
    system logger -t 5spot-guard "Removed the cluster's rules from $name, which was saved during the loan; the original is $name.5spot-original"
  fi
  rm -f "$2.5spot-new"
} 2>/dev/null

# clean_saved_rules holds a lock, because a clean-up can run beside 5spot-protect.service.
clean_saved_rules() (
  found=$(saved_during_loan)
  if [ -z "$found" ] || has_own_network; then
    return 0
  fi
  exec 8<"$record/settings"
  if command -v flock >/dev/null; then
    limit 60 flock 8 || return 0
  fi
  note_containers
  sleep $SAVE_DELAY || return 0
  printf '%s\n' "$found" | while read -r sum file; do
    mend_saved "$sum" "$file"
  done
)
