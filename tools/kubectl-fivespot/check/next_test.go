package check

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func nextWith(next string, flags ...Flag) string {
	return Report{Findings: []Finding{{Next: next}}}.WithFlags(flags).Findings[0].Next
}

func TestWithFlags_ChangesOnlyCommandsForTheManagementCluster(t *testing.T) {
	const flags = "--kubeconfig=/k --context=lab --user=me"
	for next, want := range map[string]string{
		"kubectl -n a logs b":                             "kubectl " + flags + " -n a logs b",
		"kubectl fivespot return ws-1":                    "kubectl fivespot return " + flags + " ws-1",
		"give it more: kubectl edit x; kubectl get x":     "give it more: kubectl " + flags + " edit x; kubectl " + flags + " get x",
		"clusterctl init --bootstrap k":                   "clusterctl init --kubeconfig=/k --kubeconfig-context=lab --bootstrap k",
		"wait: clusterctl describe cluster":               "wait: clusterctl describe cluster --kubeconfig=/k --kubeconfig-context=lab",
		installChild:                                      installChild,
		cluster{child: "c"}.command("kubectl delete pod"): "on the child cluster: kubectl delete pod --kubeconfig CHILD",
		"install kubectl-fivespot":                        "install kubectl-fivespot",
	} {
		require.Equal(t, want, nextWith(next, Flag{"kubeconfig", "/k"}, Flag{"context", "lab"}, Flag{"user", "me"}))
		require.Equal(t, next, nextWith(next))
	}
}

func TestWithFlags_SurviveTheShell(t *testing.T) {
	for _, value := range []string{"arn:aws:eks:eu:1:cluster/a", "my  files/kubectl config", `o'neil "$HOME" $1 \ ;*`, "~/Zürich"} {
		out, err := exec.Command("sh", "-c", `kubectl() { printf '%s\n' "$@"; }; `+nextWith("kubectl get", Flag{"context", value})).Output()
		require.NoError(t, err)
		require.Equal(t, []string{"--context=" + value, "get", ""}, strings.Split(string(out), "\n"))
	}
}
