//go:build topology

package topology

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// manual has the code blocks that the test runs.
type manual struct {
	build, createCluster, install, lend, startProgram, afterReclaim, endTrial string
	addWorker, removeCluster                                                  string
	deleteMachines, deleteAPIService, deleteFiles, deleteCharts               string
}

func (s *topology) readManual() manual {
	tutorial := func(heading string, count int) []string { return s.blocks("start/tutorial.md", heading, count) }
	reclaim, removal := tutorial("5. Reclaim it", 2), s.blocks("guides/install.md", "Remove it again", 4)
	return manual{
		build: tutorial("1. Build it", 1)[0], createCluster: tutorial("2. Create a child cluster", 1)[0],
		install:      tutorial("3. Install 5-Spot", 1)[0],
		lend:         strings.Replace(tutorial("4. Lend the workstation", 1)[0], "--timezone ZONE", "--timezone Europe/Zurich", 1),
		startProgram: reclaim[0], afterReclaim: reclaim[1],
		endTrial:       tutorial("6. Continue, or clean up", 3)[2],
		addWorker:      s.blocks("guides/workloads.md", "A worker that is never lent", 1)[0],
		removeCluster:  strings.Join(s.blocks("guides/install.md", "Remove a child cluster", 2), ""),
		deleteMachines: removal[0], deleteAPIService: removal[1], deleteFiles: removal[2], deleteCharts: removal[3],
	}
}

const (
	installCharts = `helm upgrade --install 5spot-management 5spot-management-*.tgz
helm --kubeconfig ~/child.kubeconfig upgrade --install 5spot-child 5spot-child-*.tgz --take-ownership --set enforcePodSecurity=true
child label namespace default pod-security.kubernetes.io/enforce=baseline
kubectl -n 5spot-system rollout status deployment/5spot-controller`
	// skipGrace saves the five minutes before the drain of a deleted machine.
	skipGrace = `"gracefulShutdownTimeout":"1s"`
	// release130 is the commit of 1.3.0.
	release130 = "6916d6b"
)

func TestManual_InstallLendRemoveInstallAgain(t *testing.T) {
	s := start(t)
	defer s.explainFailure()
	m := s.readManual()
	workstation := s.boot("ws-1", "192.0.2.21")
	workstation.Run("systemd-run", "busybox", "httpd", "-f", "-p", "8080", "-h", "/opt") // the owner's

	s.followTutorial(m, workstation)
	s.step("remove the install files")
	s.sh(m.deleteFiles)
	s.requireRemoved()
	s.installWithHelmAndRemoveCluster(m, workstation)
	s.removeFromClusterOf130(m, workstation)
	s.step("done")
}

func (s *topology) followTutorial(m manual, workstation *systemdnode.Node) {
	s.step("tutorial: build")
	out, err := s.try(m.build)
	require.Error(s, err, "check has to fail before the installation")
	require.Regexp(s, `(?m)^error .*Cluster API`, out)
	sample := read(s.T, trial+"/cluster.yaml")
	assert.Contains(s, sample, "version: "+s.k0sTag(), "the samples have to name the version of k0s that is tested")
	s.useSample(sample)

	s.step("tutorial: create a child cluster, which works without a Node")
	s.sh(m.createCluster)
	s.sh("child create namespace short-lived; child delete namespace short-lived --timeout=3m")
	s.step("tutorial: install")
	s.requireNoFinding(s.sh(m.install))
	s.step("tutorial: lend")
	s.sh(m.lend)
	s.runPod("first")
	s.awaitNoFinding()

	s.step("tutorial: reclaim and return")
	workstation.Run("sh", "-ec", "cd /root; "+m.startProgram)
	s.sh("child wait node/ws-1 --for=delete --timeout=1m")
	s.awaitClean(workstation)
	s.sh("kubectl -n team-a wait sm/ws-1 --for=jsonpath={.status.phase}=Disabled --timeout=5m")
	s.patchSpec(`"nodeTaints":[{"key":"example.org/desk","value":"yes","effect":"NoSchedule"}]`)
	assert.Contains(s, s.sh(m.afterReclaim), "process-match: my-editor")
	s.sh("kubectl -n team-a wait sm/ws-1 --for=condition=AgentReady --timeout=10m")
	s.checkRegisteredTaint(workstation)
	s.step("tutorial: clean up")
	s.patchSpec(skipGrace)
	s.sh(m.endTrial)
	s.awaitClean(workstation)
}

// checkRegisteredTaint checks that k0s accepts spec.nodeTaints, and that the controller owns them.
func (s *topology) checkRegisteredTaint(workstation *systemdnode.Node) {
	const taints = "child get node ws-1 -o jsonpath={.spec.taints}"
	assert.Regexp(s, `--taints=\S*example.org/desk=yes:NoSchedule`, workstation.Run("systemctl", "cat", "k0sworker"))
	assert.Contains(s, s.sh(taints), "example.org/desk")
	s.patchSpec(`"nodeTaints":null`)
	assert.EventuallyWithT(s, func(t *assert.CollectT) {
		out, err := s.try(taints)
		assert.NoError(t, err)
		assert.NotContains(t, out, "example.org/desk")
	}, 2*time.Minute, time.Second)
}

// patchSpec merges JSON members into the spec of ws-1.
func (s *topology) patchSpec(members string) {
	s.sh(`kubectl -n team-a patch sm ws-1 --type=merge -p '{"spec":{` + members + `}}'`)
}

func (s *topology) installWithHelmAndRemoveCluster(m manual, workstation *systemdnode.Node) {
	s.step("install again, with Helm, and add a worker that is never lent")
	s.sh(installCharts)
	worker := s.boot("worker-1", "192.0.2.31")
	s.sh("cp ~/.ssh/ws-1 ~/.ssh/worker-1\n" + m.addWorker)
	s.sh("child -n kube-system wait deployment/coredns --for=condition=Available --timeout=10m")
	s.sh(m.lend)
	s.runPod("second")
	s.awaitNoFinding()

	s.step("remove the child cluster while a machine is lent")
	s.patchSpec(skipGrace)
	s.sh(m.removeCluster)
	s.awaitClean(workstation)
	s.awaitClean(worker)
	worker.Stop()
}

// The sample of 1.3.0 has metrics-server, whose API blocks the deletion of namespaces.
func (s *topology) removeFromClusterOf130(m manual, workstation *systemdnode.Node) {
	s.step("a cluster from the sample of 1.3.0: the removal with Helm hangs until the manual's remedy")
	workstation.Run("pkill", "--exact", "busybox") // its kube-router needs the port
	s.useSample(run(s.T, "git", "show", release130+":deploy/samples/cluster.yaml"))
	s.sh(m.createCluster)
	s.sh(installCharts)
	s.lendAndDelete(m, workstation)
	s.sh(m.deleteCharts)
	s.sh("child wait namespace/5spot-system --for=condition=NamespaceDeletionDiscoveryFailure --timeout=3m")
	s.sh(m.deleteAPIService)
	s.requireRemoved()

	s.step("the same cluster: install again and remove, with the install files")
	s.sh(m.install)
	s.lendAndDelete(m, workstation)
	s.sh(m.deleteAPIService)
	s.sh(m.deleteFiles)
	s.requireRemoved()
}

func (s *topology) lendAndDelete(m manual, workstation *systemdnode.Node) {
	s.sh(m.lend)
	s.patchSpec(skipGrace)
	s.sh(m.deleteMachines)
	s.awaitClean(workstation)
}

// runPod runs a pod on the workstation that resolves names in and outside of the cluster. Its log is
// read through konnectivity.
func (s *topology) runPod(name string) {
	s.sh("child run " + name + " --image=" + repository + `/pause:1 --overrides='{"spec":{"nodeSelector":{"kubernetes.io/hostname":"ws-1"}}}' --command -- \
  sh -c 'until nslookup -type=a kubernetes.default.svc.cluster.local && nslookup -type=a registry.example.org.; do sleep 1; done; echo resolved; exec /pause'`)
	require.EventuallyWithT(s, func(t *assert.CollectT) {
		out, _ := s.try("child logs " + name)
		assert.Regexp(t, `(?s)Address: 10\.96\.0\.1\n.*Address: 192\.0\.2\.1\n.*resolved`, out)
	}, 10*time.Minute, 3*time.Second)
}

const finding = `(?m)^(warning|error)\b`

func (s *topology) requireNoFinding(out string) {
	assert.Regexp(s, `(?m)^ok\b`, out)
	assert.NotRegexp(s, finding, out)
}

// awaitNoFinding waits for the pods of the system, which may still be starting.
func (s *topology) awaitNoFinding() {
	assert.EventuallyWithT(s, func(t *assert.CollectT) {
		out, err := s.try("kubectl fivespot check -n team-a")
		assert.NoError(t, err)
		assert.NotRegexp(t, finding, out)
	}, 2*time.Minute, 10*time.Second)
}

// requireRemoved checks that neither cluster has an object of 5-Spot left.
func (s *topology) requireRemoved() {
	out := s.sh(`for cluster in kubectl child; do
  $cluster wait namespace/5spot-system --for=delete --timeout=5m
  $cluster get crd,clusterroles,clusterrolebindings,validatingadmissionpolicies,validatingadmissionpolicybindings -o name | sed -n /5spot/p
done`)
	require.NotRegexp(s, `(?m)^\S*5spot\S*$`, out)
}
