package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/compat/released"
)

// A clean-up runs clean.sh of one version with the record of the version that the host joined with.
func TestCleanUp_WorksAcrossVersions(t *testing.T) {
	long(t)
	t.Parallel()
	const commit = "73200f6" // 1.2.0
	earlier := released.Checkout(t, commit)
	script := func(name string) string { return earlier.Read(t, "controller/hostscripts/"+name+".sh") }
	joinEarlier := func(h *host) {
		h.write(t, directory+"/data", "machine ws-1\ntoken /etc/k0s.token\npriority idle\n")
		for _, name := range []string{"clean", "files", "network", "units", "guard", "prepare", "join"} {
			h.write(t, directory+"/"+name+".sh", script(name))
		}
		status, output := h.sh(t, h.root+directory+"/join.sh", h.root)
		require.Zero(t, status, output)
		h.install(t)
		// Without a mount namespace:
		h.touch(t, "run/netns/cni-pod", "var/lib/cni/results/net-"+sandboxID+"-eth0", "opt/cni/bin/bridge", "var/lib/k0s/containerd/1/fs/bridge")
	}
	join := func(h *host) { h.lend(t, Join{Idle: true}) }
	cleanUp := func(h *host) { h.cleanUp(t, "ws-1") }
	for name, steps := range map[string][2]func(*host){
		"clean-up after an upgrade": {joinEarlier, cleanUp},
		"join after an upgrade":     {joinEarlier, func(h *host) { join(h); cleanUp(h) }},
		"clean-up after a downgrade": {join, func(h *host) {
			_, output := h.sh(t, "-c", "machine=ws-1 root=$0\n"+script("clean")+"clean_up; rm -r $root"+directory, h.root)
			require.NotRegexp(t, ": (command )?not found", output, "the shell lacks a function")
		}},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.touch(t, "run/netns/cni-podman")
		h.write(t, "proc/sys/kernel/panic", "0\n")
		h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
		before := h.tree(t)
		steps[0](h)
		h.runPods(t)
		steps[1](h)
		require.Equal(t, before, h.tree(t), name)
	}
}
