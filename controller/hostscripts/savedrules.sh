# shellcheck shell=sh disable=SC2154
# The functions of network.sh for iptables rules that are saved during a loan. The cluster's rules name IP
# sets and counters that do not exist after a boot, so the whole file would fail to load.
#
# They replace a file of the owner. After any error, they leave it as it is.

# The files from which Debian, Arch Linux and RHEL load the rules at a boot.
SAVED_RULES='/etc/iptables/rules.v4 /etc/iptables/rules.v6 /etc/iptables/iptables.rules
  /etc/iptables/ip6tables.rules /etc/sysconfig/iptables /etc/sysconfig/ip6tables'

# Seconds for which a file must stay unchanged, because a save writes one table after the other.
SAVE_DELAY=2

# without_cluster FILE prints saved rules without those of the cluster and of 5-Spot. The input of awk names
# the cluster's rules and chains. With iptables-save -c, each rule begins with its counters.
without_cluster() {
  sed 's/^\[[0-9:]*\] //' "$1" | undo_rules | awk -v saved="$1" -v comments="$PAIRS|$BRIDGED_COMMENT" '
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

# is_complete FILE reports whether the last table of a file has its COMMIT.
is_complete() { grep -E '^([*]|COMMIT)' "$1" | tail -n 1 | grep -q ^COMMIT; }

# fingerprint FILE prints a word that changes with the content, the time, the mode or the owner.
fingerprint() {
  {
    stat -c '%i %a %u %g %y' "$1"
    cat "$1"
  } | cksum | tr ' ' -
}

# saved_during_loan prints "FINGERPRINT PATH" for each file that is newer than the join and has such rules.
saved_during_loan() {
  for name in $SAVED_RULES; do
    if [ ! -f "$root$name" ]; then
      continue
    fi
    file=$(resolved "$root$name")
    if [ -n "$(find "$file" -newer "$record/settings")" ] && has_clusters_rules "$file"; then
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
  is_complete "$2" || return 1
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
    if replace_saved "$sum" "$file" "$file.5spot-new"; then
      name=${file#"$root"}
      system logger -t 5spot-guard "Removed the cluster's rules from $name, which was saved during the loan; the original is $name.5spot-original"
    fi
    rm -f "$file.5spot-new"
  done
)
