// Package proctest has helpers for the agent's tests: a fake /proc, real processes of any name, and
// tests that run again in namespaces of their own.
package proctest

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// NeedRoot skips a test that needs root with CAP_SYS_ADMIN, which root in a container often lacks.
// With CI set it fails instead, because a skipped test would hide a gap.
// With -short the test is always skipped.
func NeedRoot(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs root: not run with -short")
	}
	admin, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_ADMIN, 0, 0, 0)
	if os.Geteuid() != 0 || admin != 1 || namespace("user") != initialUserNamespace {
		skip(t, "needs root with CAP_SYS_ADMIN in the initial user namespace")
	}
}

// NeedProcessEvents is NeedRoot for a test of the kernel's process events, which only the initial PID
// and network namespaces receive.
func NeedProcessEvents(t testing.TB) {
	t.Helper()
	NeedRoot(t)
	if _, err := os.Stat("/proc/net/connector"); err != nil || namespace("pid") != initialPIDNamespace {
		skip(t, "needs process events, which only the initial PID and network namespaces receive")
	}
}

// The kernel gives the initial namespaces fixed inode numbers.
const (
	initialPIDNamespace  = "pid:[4026531836]"
	initialUserNamespace = "user:[4026531837]"
)

func namespace(kind string) string {
	link, _ := os.Readlink("/proc/self/ns/" + kind)
	return link
}

func skip(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}
