package e2e

import (
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// workload is a pod that the scheduler places.
const workload = `
apiVersion: v1
kind: Pod
metadata: {name: work, namespace: default}
spec:
  hostNetwork: true
  containers: [{name: app, image: "` + idlerImage + `", imagePullPolicy: Never, command: [/stubborn]}]
`

func (s *environment) takesNoPods() {
	s.await("the Node is Ready, and the kubelet misses the image", func() bool {
		return s.nodeReady() && strings.Contains(s.kubectl("-n", reclaim.Namespace, "get", "pods"), "ErrImageNeverPull")
	})
	require.True(s, s.tainted(reclaim.TaintAgentNotArmed))
	require.Empty(s, s.kubectl("get", "pod", "work", "-o", "jsonpath={.spec.nodeName}"))
}

func (s *environment) restartsItsAgent() {
	before := s.life()
	s.onHost("systemctl", "kill", "--signal=KILL", agentUnit)
	s.await("another agent is armed", func() bool { return s.life() != before && s.armed() })
}

func (s *environment) leavesWithANewAddress() {
	s.onHost("sed", "-i", "s/"+address+"/127.0.0.2/", "/etc/ssh/test_config")
	s.onHost("systemctl", "restart", "test-ssh")
	started := time.Now()
	s.leaves()
	s.await("the ScheduledMachine reports that the host may not be clean", func() bool {
		return meta.IsStatusConditionTrue(s.machine().Status.Conditions, v1beta1.ConditionHostNotClean)
	})
	s.awaitCleanHost()
	s.figure("java → host clean, without SSH", started, time.Now())
	require.False(s, s.runs("stubborn"))
	require.True(s, s.runs("java"))
}
