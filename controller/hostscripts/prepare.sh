# shellcheck shell=sh disable=SC2154
# The functions of join.sh that change the host.

# withdraw removes what k0smotron has uploaded for a join that is refused. It uploads all of it again
# for the next attempt.
withdraw() {
  token=$(values token)
  uploads=$(values uploaded | list_uploads "$token")
  [ -z "$token" ] || rm -f "$root$token"
  printf '%s\n' "$uploads" | remove_uploads
  rm -rf "$root/run/5spot-join"
} 2>/dev/null

# reset_left_over removes what an earlier Machine with this name, or an earlier attempt, has installed.
# k0smotron has already written the new files, and the clean-up would delete them.
reset_left_over() {
  { read_unit && [ "$owner" = "$machine" ]; } || [ "$(recorded machine)" = "$machine" ] || return 0
  say "Removing what is still installed for an earlier Machine"
  new_files=$(values token && values file && values uploaded)
  printf '%s\n' "$new_files" | copy_files "$root" "$here/kept"
  clean_up || refuse "$UNCHECKED" "k0s is still installed for an earlier Machine, because k0s reset failed"
  printf '%s\n' "$new_files" | copy_files "$here/kept" "$root"
  rm -rf "$here/kept"
}

# reserved_memory prints the memory that pods cannot use. It fails if less than 256 MiB remain, with
# which the kubelet starts no pod or does not start at all.
reserved_memory() {
  awk -v wanted="$(values reserve)" '$1 == "MemTotal:" { total = $2 }
    END {
      size["Mi"] = 1024; size["Gi"] = 1024 * 1024; size["M"] = 1e6 / 1024; size["G"] = 1e9 / 1024; size["%"] = total / 100
      number = unit = wanted
      sub(/^[0-9.]*/, "", unit)
      sub(/[^0-9.]*$/, "", number)
      reserve = number * size[unit]
      if (wanted == "") {
        reserve = (total / 4 > 4 * size["Gi"]) ? total / 4 : 4 * size["Gi"]
        if (reserve > total * 0.75) reserve = total * 0.75
      } else if (total - reserve < 256 * size["Mi"]) exit 1
      printf "%dMi\n", reserve / 1024
    }' "$root/proc/meminfo"
}

# write_record copies the scripts to the disk, and records the state of the host. Without the name of
# the Machine, which it writes last, a record is ignored.
write_record() {
  rm -rf "$record"
  mkdir -p "$record" && chmod 700 "$record" || return 1
  cp "$here/clean.sh" "$here/files.sh" "$here/network.sh" "$here/units.sh" "$here/guard.sh" "$record" || return 1
  {
    grep -E '^(token|created|reserve) ' "$here/data"
    printf 'reserved %s\nhostname %s\n' "$(cat "$here/reserved-memory")" "$(uname -n)"
  } >"$record/data"
  values uploaded | list_uploads "$(values token)" >"$record/uploads"
  record_network
  record_files && echo "machine $machine" >>"$record/data"
}

install_units() {
  : >"$here/cgroup-flags"
  [ -d "$root/run/systemd/system" ] || return 0
  mkdir -p "$drop_ins" || return 1
  [ -z "$(values priority)" ] || install_slice >"$here/cgroup-flags" || return 1
  install_guard || return 1
  limit 20 sync "$record"/* "$drop_ins"/* "$units"/*.slice "$units/5spot-guard.service" 2>/dev/null || true
}

# worker_runs also finds a k0s worker that was started without a service.
worker_runs() { [ -e "$root/run/k0s/status.sock" ] && [ -e "$root/var/lib/k0s/kubelet.conf" ]; }

# prepare_host refuses a host with another k0s or kubelet whose data the clean-up would delete.
prepare_host() {
  if read_unit || [ -n "$(recorded machine)" ] || owner_has_k0s_controller || worker_runs; then
    refuse "$UNCHECKED" "it has a k0s of its owner or of another Machine; remove that one, or correct the address"
  fi
  if [ -n "$(values kubelet-directory)" ] && owner_has_kubernetes; then
    refuse "$UNCHECKED" "a Kubernetes of its owner uses /var/lib/kubelet; remove --kubelet-root-dir or --root-dir from spec.bootstrapSpec"
  fi
  missing=$(values file | while IFS= read -r file; do [ -e "$root$file" ] || printf '%s ' "$file"; done)
  [ -z "$missing" ] || refuse "$UNCHECKED" "an earlier clean-up has just removed ${missing}and the next attempt uploads it again"
  reserved_memory >"$here/reserved-memory" ||
    refuse "$UNCHECKED" "spec.memoryReserve $(values reserve) leaves pods less than 256Mi of its memory; set a lower value"
  write_record || {
    rm -rf "$record"
    refuse "$UNCHECKED" "$record cannot be written"
  }
  install_units || {
    clean_up
    refuse "$UNCHECKED" "its units cannot be installed in $units"
  }
}
