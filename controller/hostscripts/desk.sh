# shellcheck shell=sh disable=SC2154
# The functions of join.sh for spec.lendWhileLocked. Package desk of the agent has the same rules.

show_session() {
  system loginctl show-session "$1" -p Name -p Class -p State -p Remote -p RemoteHost -p LockedHint -p Leader \
    -p Service -p TTY
}

# has_ended ID reports whether logind answers, and no longer lists a session.
has_ended() {
  listed=$(system loginctl list-sessions --no-legend) || return 1
  ! printf '%s\n' "$listed" | grep -qE "^ *$1( |$)"
}

# sessions prints the properties of each session after an empty line. It skips one that has just ended.
sessions() {
  listed=$(system loginctl list-sessions --no-legend) || return 1
  for id in $(printf '%s\n' "$listed" | awk '{ print $1 }'); do
    echo
    if ! show_session "$id" && ! has_ended "$id"; then
      return 1
    fi
  done
} </dev/null 2>/dev/null

# desk_obstacle prints why the desk is not free, or nothing. It adds the login of k0smotron, in which
# this script runs, to the data, so that the agent does not take the clean-up for the owner's login.
# Later checks, which run outside of that login, read it from there.
desk_obstacle() {
  if ! all=$(sessions); then
    echo "logind does not answer"
    return
  fi
  ancestors
  printf '%s\n' "$all" | awk -v ancestors="$started_by" -v data="$here/data" -v proc="$root/proc/" -v login="$(values login | tail -n 1)" '
    BEGIN { split(login, known, " "); user = known[1]; host = known[2] }
    # A shell that was opened as another user belongs to the session in which it was opened. Below a
    # system service, such as a remote access tool that bypasses logind, there is no such session.
    function nested(i,  machinectl) {
      machinectl = s[i, "Service"] == "login" && s[i, "TTY"] ~ /^pts\//
      if (!machinectl && s[i, "Service"] !~ /^(sudo|sudo-i|su|su-l|runuser|runuser-l|doas|polkit-1|systemd-run0)$/) return 0
      split(find(proc s[i, "Leader"] "/status", "PPid:\t"), parent, "\t")
      return find(proc parent[2] "/cgroup", ":/system.slice/") == ""
    }
    function find(file, text,  line, found) {
      while ((getline line <file) > 0) if (index(line, text)) found = line
      close(file)
      return found
    }
    $0 == "" { n++ }
    { equals = index($0, "="); s[n, substr($0, 1, equals - 1)] = substr($0, equals + 1) }
    END {
      for (i = 1; i <= n; i++) {
        if (s[i, "Class"] !~ /^user/ || s[i, "State"] == "closing") continue
        if (s[i, "Remote"] != "yes" && s[i, "RemoteHost"] == "") {
          if (nested(i)) continue
          seated[s[i, "Name"]]
          if (s[i, "LockedHint"] == "yes") locked++; else unlocked++
        } else if (index(ancestors, " " s[i, "Leader"] " ")) {
          user = s[i, "Name"]; host = s[i, "RemoteHost"]
          print "login " user " " host >>data
        } else remote[i]
      }
      # The owner is a user with a local session, or any user if there is none. A backup has none.
      for (i in remote) {
        name = s[i, "Name"]
        if (name in seated) {
          if (name != user || s[i, "RemoteHost"] != host) owners++
        } else if (!locked && name != user) owners++
      }
      if (unlocked) print "a session is unlocked, or its screen locker does not set LockedHint"
      else if (owners) print "a user is logged in over the network"
      else if (!locked) print "logind has no session of a user"
    }' || echo "the sessions cannot be read"
}

# desk_is_free reports whether listed programs are tolerated. Otherwise it sets obstacle.
desk_is_free() {
  obstacle=''
  if [ -z "$(values desk)" ]; then
    return 1
  fi
  obstacle=$(desk_obstacle) || return 1
  [ -z "$obstacle" ]
}

# explain_desk writes to the journal only, because the log of k0smotron would be a history of locks.
explain_desk() {
  if [ -n "$obstacle" ]; then
    say "spec.lendWhileLocked does not apply: $obstacle" 2>/dev/null
  fi
}
