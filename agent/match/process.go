package match

import (
	"bytes"
	"strings"

	"github.com/prometheus/procfs"
)

// Process holds the facts about one process. Strings are as the kernel returns them, and need not
// be valid UTF-8.
type Process struct {
	PID int
	// StartTime is in clock ticks since boot. Together with the PID it identifies a process. An
	// exec changes neither.
	StartTime uint64
	// Comm is the command name, cut to 15 bytes by the kernel.
	Comm string
	Argv []string
	// Exe is the path of the executable. It is empty without the right to trace the process.
	Exe string
	// Cgroups are as seen from Vantage.
	Cgroups []procfs.Cgroup
	Vantage Vantage
	// Ended is true for a zombie, unless only its main thread has ended.
	Ended bool
	// Forked is true until the process calls exec: it still runs its parent's program.
	Forked       bool
	KernelThread bool
	// KernelHelper is true for a user-mode helper of the kernel and its descendants.
	KernelHelper bool
	// Self is true for the agent's own process.
	Self bool
}

// runs reports whether the process is the program or script called name.
func (p Process) runs(name string) bool {
	if renamed([]byte(p.Comm)) && len(p.Argv) > 0 && p.runsAs(cutComm(base(p.Argv[0])), name) {
		return true
	}
	return p.runsAs(p.Comm, name)
}

// runsAs is runs for one command name. The kernel keeps 15 bytes of it, so a longer name is compared
// with the arguments and the executable. A script that begins with `#!/usr/bin/env python3` has the
// command name python3, and is found by its path in the arguments.
func (p Process) runsAs(comm, name string) bool {
	argv := withoutEnv(p.Argv)
	if comm == cutComm(name) {
		return len(name) <= commBytes || len(argv) > 0 && names(argv[0], name) || base(script(argv)) == name ||
			base(strings.TrimSuffix(p.Exe, " (deleted)")) == name
	}
	path := script(argv)
	return interpreter([]byte(comm)) && strings.Contains(path, "/") && base(path) == name
}

// renamed reports whether a command name is that of a main thread instead of a program, as with
// Node.js 24 and later.
func renamed(comm []byte) bool { return bytes.HasSuffix(comm, []byte("MainThread")) }

func cutComm(name string) string { return name[:min(len(name), commBytes)] }

// names reports whether name is the last part of a path, also of a Windows path as Wine shows it.
func names(path, name string) bool {
	return base(path) == name || path[strings.LastIndexByte(path, '\\')+1:] == name
}

func base(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// SplitArgv splits the content of /proc/PID/cmdline into arguments.
func SplitArgv(cmdline []byte) []string {
	if len(cmdline) == 0 {
		return nil
	}
	return strings.Split(string(trimNUL(cmdline)), "\x00")
}

// JoinArgv joins the arguments in the content of /proc/PID/cmdline with spaces, in place.
func JoinArgv(cmdline []byte) []byte {
	joined := trimNUL(cmdline)
	for rest := joined; ; {
		i := bytes.IndexByte(rest, 0)
		if i < 0 {
			return joined
		}
		rest[i] = ' '
		rest = rest[i+1:]
	}
}

// trimNUL removes the NUL that ends the last argument.
func trimNUL(cmdline []byte) []byte { return bytes.TrimSuffix(cmdline, []byte{0}) }
