package report

import (
	"context"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/util/wait"
)

const (
	idleInterval = 5 * time.Second
	idleTimeout  = 15 * time.Minute
	// An idle machine has a one-minute load average below idleLoad, and uses less than idleCPUs CPUs.
	// The load average alone would miss work that has just begun.
	idleLoad = 0.8
	idleCPUs = 0.2
)

// AwaitIdle waits until no other work runs on this machine. It fails after 15 minutes.
func AwaitIdle(ctx context.Context, t testing.TB) {
	proc, err := procfs.NewDefaultFS()
	require.NoError(t, err)
	fmt.Printf("Waiting until the machine is idle and its load average is below %.1f.\n", idleLoad)
	require.NoError(t, awaitIdle(ctx, proc), "the machine did not become idle; stop other work and try again")
}

func awaitIdle(ctx context.Context, proc procfs.FS) error {
	var before float64
	return wait.PollUntilContextTimeout(ctx, idleInterval, idleTimeout, true, func(context.Context) (bool, error) {
		load, err := proc.LoadAvg()
		if err != nil {
			return false, err
		}
		stat, err := proc.Stat()
		busy := stat.CPUTotal.User + stat.CPUTotal.Nice + stat.CPUTotal.System
		used := (busy - before) / idleInterval.Seconds()
		before = busy
		return load.Load1 < idleLoad && used < idleCPUs, err
	})
}

// DescribeVersion returns the line of a page that names the measured version of 5-Spot. Like the
// Makefile, it takes the version from git.
func DescribeVersion(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "git", "describe", "--tags", "--always").Output()
	if err != nil {
		return "Version of 5-Spot: unknown."
	}
	version := strings.TrimSpace(string(out))
	if exec.CommandContext(ctx, "git", "diff", "--quiet", "HEAD").Run() != nil {
		version += "-dirty"
	}
	return "Version of 5-Spot: `" + version + "`."
}

func describeMachine(t testing.TB) string {
	var name unix.Utsname
	require.NoError(t, unix.Uname(&name))
	proc, err := procfs.NewDefaultFS()
	require.NoError(t, err)
	cpus, err := proc.CPUInfo()
	require.NoError(t, err)
	load, err := proc.LoadAvg()
	require.NoError(t, err)
	return fmt.Sprintf("%d × %s, with Linux %s and %s. The one-minute load average was %.1f when the run began.",
		runtime.NumCPU(), cpus[0].ModelName, unix.ByteSliceToString(name.Release[:]), runtime.Version(), load.Load1)
}
