package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The typed clientset alone would double the size of the agent in memory and on disk, on a machine
// that its owner uses.
func TestImports_ExcludeHeavyClients(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for dependency := range strings.Lines(string(out)) {
		for _, heavy := range []string{
			"k8s.io/api/",
			"k8s.io/client-go/kubernetes",
			"k8s.io/client-go/informers",
			"k8s.io/client-go/dynamic",
			"sigs.k8s.io/controller-runtime",
			"5spot.finos.org/node-reclaim/controller",
			"5spot.finos.org/node-reclaim/api/v1beta1",
		} {
			require.False(t, strings.HasPrefix(dependency, heavy), "the agent imports %s", dependency)
		}
	}
}
