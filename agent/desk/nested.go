package desk

import (
	"path/filepath"
	"strings"
)

// switchesUser reports whether a session is a shell that was opened as another user, by its PAM
// service. Since systemd 256, such a shell in a terminal window gets a session, which is never
// locked. `machinectl shell` uses "login" on a pseudo terminal, unlike a console.
func switchesUser(service, tty string) bool {
	switch service {
	case "sudo", "sudo-i", "su", "su-l", "runuser", "runuser-l", "doas", "polkit-1", "systemd-run0":
		return true
	}
	return service == "login" && strings.HasPrefix(tty, "pts/")
}

// startedByService reports whether the parent of a process is in a system service. A shell of a
// remote access tool that bypasses logind is, and then no other session shows that the owner works.
func (h Host) startedByService(pid string) bool {
	proc := filepath.Join(h.Root, "proc")
	for line := range strings.Lines(content(proc, pid+"/status")) {
		if parent, is := strings.CutPrefix(line, "PPid:"); is {
			return strings.Contains(content(proc, strings.TrimSpace(parent)+"/cgroup"), ":/system.slice/")
		}
	}
	return false
}
