package docs

import (
	"os/exec"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"
)

// runJob runs the command of the guide's Job with other args.
func runJob(t *testing.T, args ...string) (output string, status int) {
	var job batchv1.Job
	example := submatches("(?s)```yaml\n(.*?)```", readWhole(t, "guides/workloads.md"))[0]
	require.NoError(t, yaml.UnmarshalStrict([]byte(example), &job))
	command := slices.Concat(job.Spec.Template.Spec.Containers[0].Command, args)
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	printed, err := cmd.Output()
	require.NotNil(t, cmd.ProcessState, err)
	return string(printed), cmd.ProcessState.ExitCode()
}

func TestJob_FailsWithoutArgs(t *testing.T) {
	_, status := runJob(t)
	require.Positive(t, status)
}

// Kubernetes applies a podFailurePolicy only to a pod that has failed.
func TestJob_SucceedsOnlyIfItsProgramWasNotInterrupted(t *testing.T) {
	// The program stands in for the kubelet, and signals the container's first process. It saves its
	// work only if that process still runs.
	const interrupted = `trap 'kill $!; sleep 0.1; kill -0 $PPID && echo saved; exit 0' TERM; sleep 60 >&- 2>&- & kill $PPID; wait`
	for name, tt := range map[string]struct {
		program, output string
		status          int
	}{
		"success":           {"echo 'all  done'", "all  done\n", 0},
		"error":             {"exit 1", "", 1},
		"exit 0 on SIGTERM": {interrupted, "saved\n", 143},
	} {
		t.Run(name, func(t *testing.T) {
			output, status := runJob(t, "sh", "-c", tt.program)
			require.Equal(t, tt.status, status)
			require.Equal(t, tt.output, output)
		})
	}
}
