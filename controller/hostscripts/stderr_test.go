package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// k0smotron 2.3.2 and later retry without a pause whenever the stderr of a failed attempt changes.

// noisy is a program that prints another error on each call.
const noisy = `echo "level=error pid=$$" >&2; `

// onlyStderr makes the host's commands return nothing but the stderr of the script that k0smotron starts.
func (h *host) onlyStderr(t *testing.T) {
	t.Helper()
	h.program(t, "sh", `cd "$OLDPWD"; [ -z "$NESTED" ] || exec /bin/sh "$@"; NESTED=yes exec /bin/sh "$@" >/dev/null`)
}

func TestRefusal_StderrHasNoPID(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	h.onlyStderr(t)
	h.program(t, "logger", `echo "$*" >>journal`)
	h.program(t, "xargs", noisy+`cd "$OLDPWD"; exec `+need(t, "xargs")+` "$@"`)
	h.runs(t, "java", "java")
	status, stderr := h.join(t, "java")
	require.Equal(t, StatusProgramRuns, status)
	require.Equal(t, "This machine does not join its cluster: java runs\n", stderr)
	require.Contains(t, h.read(t, "journal"), "Process 9004711")
	require.Contains(t, h.read(t, "journal"), "level=error pid=", "the diagnostics of the check")
}

func TestRefusal_StderrHasNoOutputOfOtherPrograms(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.onlyStderr(t)
	h.program(t, "k0s", noisy+"exit 1")
	status, stderr := h.join(t)
	require.Equal(t, StatusResetFailed, status)
	require.Regexp(t, "^This machine does not join its cluster: .*\n$", stderr)
}

func TestFailure_StderrIsEqualWhileItIsRepeated(t *testing.T) {
	t.Parallel()
	h, join := newWorkstation(t, os.Getenv("PATH")), Join{Program: "/k0s", Download: "https://files.test/k0s"}
	h.onlyStderr(t)
	h.program(t, "curl", noisy+"exit 6")
	status, stderr := h.joinAs(t, join)
	require.Zero(t, status, stderr)
	status, stderr = h.sh(t, h.root+strings.Fields(DownloadCommand)[1], "download", h.root)
	require.Equal(t, StatusNoDownload, status)
	require.Equal(t, "the download server for k0s does not answer\n", stderr)
	_, repeated := h.joinAs(t, join)
	require.Equal(t, stderr, repeated)
}

// The timeout of BusyBox kills only its child, and a read of /proc can outlast even SIGKILL.
func TestCheckOwner_ReturnsWhileAReadStillBlocks(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{KillIfCommands: []string{"java"}})
	h.run(t, "mkfifo blocked released")
	h.program(t, "xargs", "echo >blocked; read -r _ <released")
	h.program(t, "timeout", `shift 3; "$@" & read -r _ <blocked; kill -9 $!; exit 137`)
	const guard = `reason=$(sh "$0/var/lib/5spot-host/join.sh" "$0" check-owner 2>/dev/null); status=$?; echo >"$0/released"; exit $status`
	status, output := h.sh(t, "-c", `exec "$0" 60 sh -c "$1" "$2"`, need(t, "timeout"), guard, h.root)
	require.Equal(t, StatusUnchecked, status, output)
}
