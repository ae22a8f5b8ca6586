package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/systemd"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	node      = "ws-1"
	agentUnit = systemd.UnitName
	daemonSet = "5spot-reclaim-agent"
	sshKey    = "ssh-key"

	// waitTimeout is long because two cores may run two control planes, a node and a build.
	waitTimeout = 15 * time.Minute
	poll        = 50 * time.Millisecond
	// emulatedPoll is long because each command takes the emulated processor from the idle slice.
	emulatedPoll = 3 * time.Second
)

// environment is the environment of a test.
type environment struct {
	testing.TB
	env  *testenv.Environment
	ssh  *systemdnode.SSH
	host interface {
		Output(command ...string) (string, error)
	}
	// container is the host, unless that is a virtual machine.
	container *container
	overlay   string
}

// newEnvironment starts the environment, with the node agent's manifests on the child cluster and
// without a ScheduledMachine.
func newEnvironment(t testing.TB) *environment {
	t.Helper()
	binaries := controlplane.RequireNode(t)
	s := startWithoutSoftware(t, binaries, agentImage(t))
	s.installSoftware()
	return s
}

func (s *environment) installSoftware() {
	s.startController(os.Args[0], s.env.Management.Kubeconfig)
	s.overlay = s.writeOverlay()
	s.kubectl("apply", "-k", s.overlay)
}

// startWithoutSoftware starts the host with these images, and the control planes.
func startWithoutSoftware(t testing.TB, binaries string, images ...string) *environment {
	t.Helper()
	s := &environment{TB: t, ssh: systemdnode.NewSSH(t)}
	s.container = bootContainer(t, s.ssh, binaries, images...)
	s.host = s.container
	s.startClusters()
	return s
}

// step is a subtest that continues from the state that the previous one has left.
type step struct {
	name string
	run  func(*environment)
}

func (s *environment) runSteps(steps []step) {
	for _, step := range steps {
		part := *s
		if !s.TB.(*testing.T).Run(step.name, func(t *testing.T) { part.TB = t; step.run(&part) }) {
			s.explain()
			return
		}
	}
}

func (s *environment) startClusters() {
	s.Helper()
	host := stubk0smotron.Host{Kubeconfig: func(nodeName string) ([]byte, error) {
		return s.env.Child.KubeconfigOf("system:node:"+nodeName, "system:nodes")
	}}
	l, err := testenv.Start(s.Context(), testenv.Options{
		K0smotron: realK0smotron, Workloads: true, Hosts: &stubk0smotron.Options{Host: func(string) stubk0smotron.Host { return host }},
	})
	require.NoError(s, err)
	s.Cleanup(func() { require.NoError(s, l.Stop()) })
	l.LogTimeouts(s)
	s.env = l
	if realK0s != "" {
		s.admitRealK0s()
	}
	require.NoError(s, l.Admin.Create(s.Context(), &corev1.Secret{
		Namespace: testenv.Namespace, Name: sshKey, Data: map[string][]byte{"value": s.ssh.Key},
	}))
}

// lend creates the ScheduledMachine of the host.
func (s *environment) lend(killIfCommands ...string) {
	s.Helper()
	s.lendWith(func(spec *v1beta1.ScheduledMachineSpec) { spec.KillIfCommands = killIfCommands })
}

func (s *environment) lendWith(change func(*v1beta1.ScheduledMachineSpec)) {
	s.Helper()
	sm := testenv.ScheduledMachine(node, address)
	if realK0s != "" {
		useRealK0s(&sm.Spec)
	}
	if s.container != nil {
		sm.Spec.HostIsolation = v1beta1.HostIsolationMounts // the rules of Full would apply to this computer's network
	}
	change(&sm.Spec)
	sm.Spec.AfterReclaim, sm.Spec.GracefulShutdownTimeout = v1beta1.DisableSchedule, "0s"
	sm.Spec.InfrastructureSpec.Spec.Raw = fmt.Appendf(nil, `{"address":%q,"port":%d,"sshKeyRef":{"name":%q}}`, address, s.ssh.Port, sshKey)
	require.NoError(s, s.env.Admin.Create(s.Context(), sm))
}

func (s *environment) startController(program string, kubeconfig []byte) {
	s.Helper()
	p, err := s.env.StartControllerOf(program, nil, kubeconfig)
	require.NoError(s, err)
	s.Cleanup(func() {
		p.End(syscall.SIGTERM)
		if s.Failed() {
			log := standInLog.String()
			if s.env.K0smotron != nil {
				log = s.env.K0smotron.Log()
			}
			s.Logf("controller:\n%s\nk0smotron:\n%s", p.Log(), log)
		}
	})
}

// writeOverlay writes a kustomization of deploy/node-agent for a cluster without kube-proxy. It
// passes the address of the API server to the pod.
func (s *environment) writeOverlay() string {
	s.Helper()
	dir := s.TempDir()
	base, err := filepath.Rel(dir, filepath.Join(controlplane.Root(), "deploy", "node-agent"))
	require.NoError(s, err)
	address, port := s.childAddress()
	text := fmt.Sprintf(`resources: [%s]
patches:
  - target: {kind: DaemonSet}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: KUBERNETES_SERVICE_HOST, value: %q}}
      - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: KUBERNETES_SERVICE_PORT, value: %q}}
`, base, address, port)
	require.NoError(s, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(text), 0o600))
	return dir
}

// childAddress returns the host and port of the child cluster's API server.
func (s *environment) childAddress() (host, port string) {
	s.Helper()
	host, port, err := net.SplitHostPort(strings.Trim(strings.TrimPrefix(s.env.Child.Config.Host, "https:"), "/"))
	require.NoError(s, err)
	return host, port
}

func (s *environment) kubectl(args ...string) string {
	s.Helper()
	out, err := s.env.Child.RunKubectl(s.Context(), args...)
	require.NoError(s, err)
	return out
}

// await waits for a condition, and returns the time at which it was met.
func (s *environment) await(what string, done func() bool) time.Time {
	s.Helper()
	began, interval := time.Now(), poll
	if s.container == nil {
		interval = emulatedPoll
	}
	for !done() {
		require.Less(s, time.Since(began), waitTimeout, "waiting until %s", what)
		<-time.After(interval + max(0, time.Since(began)-5*time.Second)/20) // short waits are measured; long ones should be cheap
	}
	s.Logf("waited %.1f s until %s", time.Since(began).Seconds(), what)
	return time.Now()
}

// explain prints what is usually needed to understand a failure.
func (s *environment) explain() {
	pods, _ := s.env.Child.RunKubectl(context.Background(), "get", "pods,nodes,configmaps", "-A", "-o", "wide", "--show-labels")
	events, _ := s.env.Child.RunKubectl(context.Background(), "get", "events", "-A")
	log, _ := s.host.Output("sh", "-c", "cd "+podLogs+" || cd /var/log/pods; tail -n 20 "+reclaim.Namespace+"_*/*/*.log")
	machines, _ := s.env.Management.RunKubectl(context.Background(), "get", "sm,machines,events", "-A")
	unit, _ := s.host.Output("systemctl", "status", agentUnit, "k0sworker", "5spot-guard", "--lines=20", "--no-pager")
	processes, _ := s.host.Output("ps", "-e", "-o", "pid,stat,etime,slice:22,unit:30,comm")
	s.Log(strings.Join([]string{pods, events, log, machines, unit, processes}, "\n\n"))
}

// machine returns the ScheduledMachine.
func (s *environment) machine() *v1beta1.ScheduledMachine {
	s.Helper()
	sm := testenv.ScheduledMachine(node, address)
	require.NoError(s, s.env.Admin.Get(context.Background(), client.ObjectKeyFromObject(sm), sm))
	return sm
}

// patch changes the spec of the ScheduledMachine.
func (s *environment) patch(spec map[string]any) {
	s.Helper()
	text, err := json.Marshal(map[string]any{"spec": spec})
	require.NoError(s, err)
	require.NoError(s, s.env.Admin.Patch(s.Context(), testenv.ScheduledMachine(node, address), client.RawPatch(types.MergePatchType, text)))
}

// killIf sets killIfCommands.
func (s *environment) killIf(commands ...string) {
	s.Helper()
	s.patch(map[string]any{"killIfCommands": commands})
}

// node returns the Node, or nil if it does not exist.
func (s *environment) node() *corev1.Node {
	s.Helper()
	n := &corev1.Node{}
	err := s.env.ChildAdmin.Get(context.Background(), types.NamespacedName{Name: node}, n)
	if apierrors.IsNotFound(err) {
		return nil
	}
	require.NoError(s, err)
	return n
}

func (s *environment) labelled() bool {
	n := s.node()
	return n != nil && n.Labels[reclaim.LabelAgent] == reclaim.LabelAgentEnabled
}

// agentState returns the agent's state on the Node.
func (s *environment) agentState() reclaim.AgentState {
	var state reclaim.AgentState
	if n := s.node(); n != nil {
		_ = json.Unmarshal([]byte(n.Annotations[reclaim.AnnotationAgentState]), &state) // without an annotation it is the zero state
	}
	return state
}

func (s *environment) phaseIs(phase v1beta1.Phase) func() bool {
	return func() bool { return s.machine().Status.Phase == phase }
}

// ready reports whether the installer's pod is current and ready. The number of ready pods in the
// status of the DaemonSet may still include a deleted one.
func (s *environment) ready() bool {
	set := &appsv1.DaemonSet{}
	err := s.env.ChildAdmin.Get(s.Context(), client.ObjectKey{Namespace: reclaim.Namespace, Name: daemonSet}, set)
	return err == nil && set.Generation == set.Status.ObservedGeneration && set.Status.UpdatedNumberScheduled == 1 &&
		slices.ContainsFunc(s.pod().Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.Ready })
}

// pod returns the installer's pod that is not being deleted, or an empty one.
func (s *environment) pod() corev1.Pod {
	var pods corev1.PodList
	require.NoError(s, s.env.ChildAdmin.List(context.Background(), &pods, client.InNamespace(reclaim.Namespace)))
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp == nil {
			return pod
		}
	}
	return corev1.Pod{}
}

// apply creates an object on the child cluster, and deletes it after the subtest.
func (s *environment) apply(manifest string) {
	s.Helper()
	path := filepath.Join(s.TempDir(), "manifest.yaml")
	require.NoError(s, os.WriteFile(path, []byte(manifest), 0o600))
	s.kubectl("apply", "-f", path)
	s.Cleanup(func() {
		_, _ = s.env.Child.RunKubectl(context.Background(), "delete", "-f", path, "--force", "--grace-period=0")
	})
}

func (s *environment) requested() bool {
	n := s.node()
	return n == nil || n.Annotations[reclaim.AnnotationRequested] != ""
}
