//go:build topology

package topology

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"
)

// trial is the directory in which the tutorial's commands run. isolate.sh provides an empty bin.
const trial = "../../bin/trial"

// prelude has the stand-ins of two commands, and kubectl for the child cluster.
const prelude = `
sudo() { "${@/#\/usr\/local\/bin\//$HOME}"; }
clusterctl() {
  kubectl apply --server-side --force-conflicts -f ~/providers.yaml >/dev/null
  kubectl wait deployment -A -l cluster.x-k8s.io/provider --for=condition=Available --timeout=10m
}
child() { kubectl --kubeconfig ~/child.kubeconfig "$@"; }
[ ! -d bin/trial ] || cd bin/trial
`

// blocks returns the shell code blocks of a section of the manual, of which there have to be count.
// The test then fails if the manual gets a block that it does not run.
func (s *topology) blocks(page, heading string, count int) (blocks []string) {
	s.Helper()
	_, rest, found := strings.Cut(read(s.T, filepath.Join("../../docs", page)), "# "+heading+"\n")
	require.True(s, found, "%s has no section %q", page, heading)
	section, _, _ := strings.Cut(rest, "\n##")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, block[1])
	}
	require.Len(s, blocks, count, "the code blocks of %q in %s", heading, page)
	return blocks
}

// try runs commands on the engineer's computer until one fails, for at most 20 minutes.
func (s *topology) try(commands string) (string, error) {
	cmd := exec.Command("timeout", "20m", "bash", "-euo", "pipefail", "-c", prelude+commands)
	cmd.Dir = "../.."
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// sh is try for commands that have to succeed. It logs them with their output.
func (s *topology) sh(commands string) string {
	s.Helper()
	out, err := s.try(commands)
	s.Logf("%s\n%s", commands, out)
	require.NoError(s, err)
	return out
}
