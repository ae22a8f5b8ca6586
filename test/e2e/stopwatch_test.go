package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	busyPods = 20
	// settleTime is two relists of the kubelet. Until then it is slow to end a pod that it has started.
	settleTime = 2 * time.Second
	// stopwatchInterval is the interval at which the processes of pods are checked.
	stopwatchInterval = 5 * time.Millisecond
)

// reclaimTimes are the times from the start of java.
type reclaimTimes struct{ requested, nodeGone, podsDead time.Duration }

// reclaimed starts java beside working pods, and waits until the Machine is gone.
func (s *environment) reclaimed() reclaimTimes {
	s.startBusyPods()
	times := s.timeReclaim(s.podProcesses())
	s.endReclaim()
	return times
}

// reclaimedWithoutK0smotron is reclaimed with an SSH server that is frozen until the pods are dead.
func (s *environment) reclaimedWithoutK0smotron() reclaimTimes {
	s.startBusyPods()
	s.onHost("systemctl", "kill", "--signal=STOP", "test-ssh")
	times := s.timeReclaim(s.podProcesses())
	s.onHost("systemctl", "kill", "--signal=CONT", "test-ssh")
	s.endReclaim()
	return times
}

// reclaimedByKubelet is reclaimed with clean-up commands of the user, and a guard that takes no
// deletions, as in a loan of 1.7.18. The DaemonSet keeps running.
func (s *environment) reclaimedByKubelet() reclaimTimes {
	s.onHost("rm", "/var/lib/5spot-host/node-deleted")
	_, err := s.env.Management.RunKubectl(s.Context(), "-n", testenv.Namespace, "annotate", "machines.cluster.x-k8s.io", node,
		v1beta1.GuardTakesDeletionsAnnotation+"-")
	require.NoError(s, err)
	s.startBusyPods()
	times := s.timeReclaim(slices.DeleteFunc(s.podProcesses(), func(process string) bool {
		comm, _ := os.ReadFile(process + "/comm") // empty if the process has ended
		return string(comm) != "stubborn\n"
	}))
	s.endReclaim()
	return times
}

func (s *environment) startBusyPods() {
	s.await("the agent is armed", s.armed)
	others := s.count("stubborn")
	s.applyBoundPods("stubborn", busyPods)
	s.kubectl("wait", "pods", "--selector=app=stubborn", "--for=condition=Ready", "--timeout="+waitTimeout.String())
	// A container is ready before runc has executed its program.
	s.await("the programs of the pods run", func() bool { return s.count("stubborn") == others+busyPods })
	s.requireIdle()
	<-time.After(settleTime)
}

func (s *environment) timeReclaim(processes []string) reclaimTimes {
	requested, gone, dead := s.whenNode(hasRequest), s.whenNodeIsGone(), s.whenDead(processes)
	started := time.Now()
	s.onHost("systemctl", "start", "owner")
	s.await("the Node is out and the pods are dead", func() bool { return len(requested) > 0 && len(gone) > 0 && len(dead) > 0 })
	goneAt, deadAt := <-gone, <-dead
	s.figure("java → Node out", started, goneAt)
	s.figure("java → last pod process dead", started, deadAt)
	return reclaimTimes{(<-requested).Sub(started), goneAt.Sub(started), deadAt.Sub(started)}
}

func (s *environment) endReclaim() {
	s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
	s.onHost("systemctl", "stop", "owner")
}

func hasRequest(event watch.Event) bool {
	node, ok := event.Object.(*corev1.Node)
	return ok && node.Annotations[reclaim.AnnotationRequested] == "true"
}

func (s *environment) whenNodeIsGone() <-chan time.Time {
	return s.whenNode(func(event watch.Event) bool { return event.Type == watch.Deleted })
}

// whenNode delivers the time of the first matching watch event of the Node.
func (s *environment) whenNode(matches func(watch.Event) bool) <-chan time.Time {
	fromCache := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}} // otherwise a cache that lags ends the watch
	events, err := s.env.ChildAdmin.Watch(s.Context(), &corev1.NodeList{}, client.MatchingFields{"metadata.name": node}, fromCache)
	require.NoError(s, err)
	seen := make(chan time.Time, 1)
	go func() {
		defer events.Stop()
		for event := range events.ResultChan() {
			if matches(event) {
				seen <- time.Now()
				return
			}
		}
	}()
	return seen
}

// podProcesses returns the directories in /proc of all processes in pods, which includes the pause
// containers and the agent's DaemonSet.
func (s *environment) podProcesses() []string {
	inPod := regexp.MustCompile(`kubepods.*pod[0-9a-f_-]{36}`)
	all, _ := filepath.Glob(s.container.Path("/proc/[0-9]*"))
	all = slices.DeleteFunc(all, func(process string) bool {
		cgroups, _ := os.ReadFile(process + "/cgroup") // empty if the process has ended
		return !inPod.Match(cgroups)
	})
	require.GreaterOrEqual(s, len(all), 2*busyPods)
	return all
}

// whenDead delivers the time at which all processes have ended. Zombies count as ended.
func (s *environment) whenDead(processes []string) <-chan time.Time {
	dead, ctx := make(chan time.Time, 1), s.Context()
	go func() {
		for len(processes) > 0 && ctx.Err() == nil {
			if stat, err := os.ReadFile(processes[0] + "/stat"); err != nil || strings.Contains(string(stat), ") Z ") {
				processes = processes[1:]
				continue
			}
			<-time.After(stopwatchInterval)
		}
		dead <- time.Now()
	}()
	return dead
}
