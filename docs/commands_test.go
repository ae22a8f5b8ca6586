package docs

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

// filesWithCommands returns the manual, and the sources of messages that suggest commands.
func filesWithCommands(t *testing.T) []string {
	t.Helper()
	return sources(t, "*.md", "*/*.md", "../*.md", "../agent/*/*.go", "../controller/*/*.go", "../controller/*/*.sh", "../deploy/samples/*",
		"../tools/*.sh", "../tools/kubectl-fivespot/*.go", "../tools/kubectl-fivespot/*/*.go")
}

// On RHEL, Rocky Linux and AlmaLinux, sudo does not search /usr/local/bin.
func TestCommands_GiveSudoTheFullPath(t *testing.T) {
	withoutPath := regexp.MustCompile(`sudo\s+(-\S+\s+)*(5spot-reclaim-agent|k0s)\b.*`)
	for _, file := range filesWithCommands(t) {
		assert.Empty(t, withoutPath.FindAllString(readWhole(t, file), -1), file)
	}
}

// Flux removes the fields of kubectl's own field managers. An owner's opt-out would last until the
// next synchronization.
func TestCommands_SurviveFlux(t *testing.T) {
	files := filesWithCommands(t)
	write := regexp.MustCompile(`kubectl .*\b(patch|annotate|label|edit|set env) .*\b(sm|scheduledmachine|deployment|cluster|secret)\b.*`)
	commands := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, command := range write.FindAllString(strings.ReplaceAll(string(text), "\\\n", ""), -1) {
			commands++
			assert.Contains(t, command, "--field-manager=5spot", file)
		}
	}
	require.Greater(t, commands, 10)
}

// On a computer in UTC, lend needs --timezone unless it copies a template.
func TestCommands_GiveANewMachineATimeZone(t *testing.T) {
	commands := 0
	for _, file := range filesWithCommands(t) {
		for _, command := range submatches(`(kubectl fivespot lend .*--address.*)`, strings.ReplaceAll(readWhole(t, file), "\\\n", "")) {
			commands++
			assert.Regexp(t, "--timezone ZONE|--like ", command, file)
		}
	}
	require.Greater(t, commands, 3)
}

// Argo CD resets an owner's setting unless its path is listed. A rule by field manager is no
// substitute, and also hides changes in Git.
func TestArgoCD_IgnoresTheRuntimeFields(t *testing.T) {
	text, err := os.ReadFile("guides/gitops.md")
	require.NoError(t, err)
	var ignored []map[string]any
	for _, block := range submatches("(?s)```yaml\n(.*?)```", string(text)) {
		for document := range strings.SplitSeq(block, "\n---\n") {
			var application struct {
				Spec struct {
					IgnoreDifferences []map[string]any
					SyncPolicy        struct{ SyncOptions []string }
				}
			}
			require.NoError(t, yaml.Unmarshal([]byte(document), &application))
			if slices.Contains(application.Spec.SyncPolicy.SyncOptions, "RespectIgnoreDifferences=true") {
				ignored = append(ignored, application.Spec.IgnoreDifferences...)
			}
		}
	}
	require.Equal(t, []map[string]any{{"group": "5spot.finos.org", "kind": "ScheduledMachine", "jsonPointers": []any{
		"/spec/enabled", "/spec/killSwitch", "/spec/schedule/enabled", "/spec/schedule/except", "/spec/schedule/openUntil",
	}}}, ignored)
}

// NoExecPaths= in the agent's unit forbids the dynamic loader.
func TestGoInstall_LinksTheAgentStatically(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the agent")
	}
	commands := submatches("`([^`]*go install [^`]*?)\\./cmd/", read(t, "guides/install.md"))
	require.Len(t, commands, 1)
	bin := t.TempDir()
	install := exec.CommandContext(t.Context(), "sh", "-c", commands[0]+"../cmd/5spot-reclaim-agent")
	install.Env = append(os.Environ(), "GOBIN="+bin, "CGO_ENABLED=1", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false -buildmode=pie")
	out, err := install.CombinedOutput()
	require.NoError(t, err, "%s", out)
	agent, err := elf.Open(filepath.Join(bin, "5spot-reclaim-agent"))
	require.NoError(t, err)
	defer agent.Close()
	require.Nil(t, agent.Section(".interp"), "the agent needs a dynamic loader")
}

// The shell's context is the management cluster, which would accept a child cluster's manifests.
func TestCommands_NameTheClusterForAChildsManifests(t *testing.T) {
	command := regexp.MustCompile("kubectl [^`\n]*-[fk] \\S*(install-child|install-pod-security|deploy/node-agent|deploy/admission/(child|pod-security))[^`\n]*")
	commands := 0
	for _, file := range append(pages(t), sources(t, "../deploy/*/*.yaml", "../deploy/*/*/*.yaml")...) {
		for _, found := range command.FindAllString(readWhole(t, file), -1) {
			if !strings.Contains(found, "clusterresourceset") { // which is for the management cluster
				commands++
				assert.Regexp(t, "--kubeconfig|--context", found, file)
			}
		}
	}
	require.Greater(t, commands, 10)
}
