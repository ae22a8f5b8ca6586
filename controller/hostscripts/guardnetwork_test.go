package hostscripts

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withTwoNetworks returns a lent host whose k0s has a network namespace and the given PID. The API
// server gives fromHost to the host, and the answers of host.watch to k0s. "asked" logs who has asked.
func withTwoNetworks(t *testing.T, path, pid, fromHost string) *host {
	t.Helper()
	const data = "var/lib/5spot-host/data"
	h := newWorkstation(t, path)
	h.lend(t, Join{HasOwner: true})
	h.write(t, data, h.read(t, data)+"network own\n")
	h.program(t, "systemctl", `case $* in *MainPID*) echo `+pid+` ;; esac`)
	h.program(t, "nsenter", `[ "$1 $2 $3 $4" = "--net --mount --target 4711" ] && shift 4 && SIDE=k0s exec "$@"`)
	h.program(t, "api-server", `echo "${SIDE:-host}" >>asked; if [ -n "$SIDE" ]; then head -n 1 answers; else printf '%s\n' '`+fromHost+`'; fi`)
	h.program(t, "curl", "exec api-server")
	h.program(t, "k0s", `[ "$1" != kubectl ] || exec api-server`+"\n"+reset)
	return h
}

func TestGuard_KeepsLoanWhileOnlyDedicatedIPReachesAPIServer(t *testing.T) {
	t.Parallel()
	onShells(t, shellsWithReplaceableTools(t), func(t *testing.T, path string) {
		for _, curl := range []string{"exec api-server", "exit 127"} {
			h := withTwoNetworks(t, path, "4711", "")
			h.program(t, "curl", curl)
			h.write(t, "var/lib/5spot-host/silence", strings.Repeat("30\n", 12*120-2))
			h.program(t, "date", "echo >>clock; echo $(($(wc -l <clock) * 30))")
			h.watch(t, slices.Repeat([]string{present}, 5)...)
			h.requireLent(t, true, curl)
		}
	})
}

func TestGuard_AsksFromDedicatedIPOnlyIfHostGetsNoAnswer(t *testing.T) {
	long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		pid, fromHost string
		fromK0s       []string
		asked         string
		lent          bool
	}{
		"all is well":            {"4711", present, []string{"", "", ""}, "host host host", true},
		"the host is blocked":    {"4711", "", []string{"", present, "", present}, "host k0s host k0s", true},
		"the host is redirected": {"4711", untrusted, []string{"", present, ""}, "host k0s host", true},
		"an outage":              {"4711", "", []string{"", "", ""}, "host k0s host", true},
		"k0s does not run":       {"0", untrusted, []string{"", ""}, "host host", true},
		"the Node is deleted":    {"4711", "", []string{"", present, "", notFound, notFound, notFound}, "host k0s host k0s k0s k0s", false},
		"a rejected credential":  {"4711", "", []string{"", forbidden, forbidden}, "host k0s k0s", true},
	} {
		h := withTwoNetworks(t, os.Getenv("PATH"), test.pid, test.fromHost)
		h.watch(t, test.fromK0s...)
		require.Equal(t, strings.Fields(test.asked), strings.Fields(h.read(t, "asked")), name)
		h.requireLent(t, test.lent, name)
	}
}

// watch runs the guard for one check for each answer. Unlike guard, it does not replace curl.
func (h *host) watch(t *testing.T, answers ...string) {
	t.Helper()
	h.write(t, "answers", strings.Join(answers, "\n")+"\n")
	h.program(t, "sleep", "sed -i 1d answers && [ -s answers ]")
	_, output := h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
	t.Log(output)
}
