package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"
)

// runJob runs the command of the guide's Job with other args, as a task that has already failed the
// given number of times. If failures is "", the Job has no env.
func runJob(t *testing.T, failures string, args ...string) (output string, status int) {
	return runManifest(t, jobManifest(t), failures, args...)
}

func jobManifest(t *testing.T) string {
	return submatches("(?s)```yaml\n(.*?)```", readWhole(t, "guides/workloads.md"))[0]
}

func runManifest(t *testing.T, manifest, failures string, args ...string) (output string, status int) {
	var job batchv1.Job
	require.NoError(t, yaml.UnmarshalStrict([]byte(manifest), &job))
	container := job.Spec.Template.Spec.Containers[0]
	command := slices.Concat(container.Command, args)
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "MAX_FAILURES=3"}
	for _, variable := range container.Env {
		if failures != "" && variable.ValueFrom.FieldRef.FieldPath == "metadata.annotations['"+batchv1.JobIndexFailureCountAnnotation+"']" {
			cmd.Env = append(cmd.Env, variable.Name+"="+failures)
		}
	}
	printed, err := cmd.Output()
	require.NotNil(t, cmd.ProcessState, err)
	return string(printed), cmd.ProcessState.ExitCode()
}

// substituted returns the guide's Job as written, and after each tool has expanded it without variables.
// Flux also turns $$ into $. Some implementations of envsubst remove $1, too.
func substituted(t *testing.T) map[string]string {
	manifest := jobManifest(t)
	return map[string]string{
		"as written": manifest,
		"envsubst":   regexp.MustCompile(`\$(\w+|\{\w+\})`).ReplaceAllString(manifest, ""),
		"Flux":       regexp.MustCompile(`\$(?:(\$)|\{[^}]*\})`).ReplaceAllString(manifest, "$1"),
	}
}

// replaceSleep puts a script named sleep first in PATH.
func replaceSleep(t *testing.T, script string) {
	bin := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(bin, "sleep"), []byte("#!/bin/sh\n"+script), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
}

func TestJob_FailsWithoutArgs(t *testing.T) {
	_, status := runJob(t, "0")
	require.Positive(t, status)
}

func TestJob_HasNothingToSubstitute(t *testing.T) {
	for tool, manifest := range substituted(t) {
		require.Equal(t, jobManifest(t), manifest, tool)
	}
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
			output, status := runJob(t, "0", "sh", "-c", tt.program)
			require.Equal(t, tt.status, status)
			require.Equal(t, tt.output, output)
		})
	}
}

// The pause keeps a host on which every task fails full, so that it does not get all retries.
func TestJob_PausesOnlyAfterARepeatedFailure(t *testing.T) {
	replaceSleep(t, "echo slept")
	for name, tt := range map[string]struct {
		failures, program string
		status            int
		pauses            bool
	}{
		"first failure":           {"0", "exit 3", 3, false},
		"second failure":          {"1", "exit 3", 3, true},
		"eleventh failure":        {"10", "exit 3", 3, true},
		"success after a failure": {"1", "exit 0", 0, false},
		"failure without env":     {"", "exit 3", 3, false},
		"success without env":     {"", "exit 0", 0, false},
	} {
		for tool, manifest := range substituted(t) {
			t.Run(name+", "+tool, func(t *testing.T) {
				output, status := runManifest(t, manifest, tt.failures, "sh", "-c", tt.program)
				require.Equal(t, tt.status, status)
				if tt.pauses {
					require.Contains(t, output, "slept")
				} else {
					require.Empty(t, output)
				}
			})
		}
	}
}

// A drain must not have to wait for the grace period of a pod that only pauses.
func TestJob_EndsItsPauseOnSIGTERM(t *testing.T) {
	sleep, err := exec.LookPath("sleep")
	require.NoError(t, err)
	replaceSleep(t, "trap 'kill $!; echo interrupted; exit' TERM; "+sleep+" 60 >&- 2>&- & kill $PPID; wait")
	output, status := runJob(t, "1", "false")
	require.Equal(t, 143, status)
	require.Contains(t, output, "interrupted")
}
