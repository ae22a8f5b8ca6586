package check

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func labelFindings(t *testing.T, args string) []Finding {
	return mistakes(new(fromYAML[machine](t, "spec: {"+workerWith(strconv.Quote(args))+"}")))
}

func TestLabels_GetARemedyThatWorks(t *testing.T) {
	for remedy, lists := range map[string][]string{
		"spec.machineTemplate.labels": {
			"node-restriction.kubernetes.io/pool=a", "example.org.node-restriction.kubernetes.io/pool=a", "node-role.kubernetes.io/$(hostname -s)=",
			"a=b $(test -e /dev/nvidia0 && echo --labels=node-role.kubernetes.io/gpu=)",
			"a=b $(test -e /dev/nvidia0 && echo --labels node-role.kubernetes.io/gpu=)",
			"a=b ${GPU:+--labels=node-role.kubernetes.io/gpu=}",
			`a=b $(echo --labels=c=d --labels="e=$(hostname -s),node-role.kubernetes.io/gpu=")`,
			"a=b --kubelet-extra-args=`echo --node-labels=node-role.kubernetes.io/gpu=`",
		},
		"your own prefix": {
			"kubernetes.io/role=desk", "k8s.io/desk", "app.kubernetes.io/name=`hostname -s`", "topology.kubernetes.io/rack=4",
			"a.node-role.kubernetes.io/desk=", "mynode.kubernetes.io/a=b", `"a=b, kubernetes.io/role = desk"`,
		},
		"correct it": {
			`room="4 b"`, "owner=a@example.org", "Example.org/a=b", "a=kubernetes.io/role", "=b", "a=" + strings.Repeat("b", 64),
			"node-role.kubernetes.io/=", `room=4\ b`,
		},
	} {
		for _, list := range lists {
			found := labelFindings(t, "--labels="+list)
			require.Len(t, found, 1, list)
			require.Equal(t, Warning, found[0].Level, list)
			require.Contains(t, found[0].Next, remedy, list)
		}
	}
}

func TestLabels_ThatTheKubeletMayAcceptCauseNoWarning(t *testing.T) {
	for _, args := range []string{
		"--labels=topology.kubernetes.io/zone=a,kubernetes.io/hostname=a,beta.kubernetes.io/os=linux",
		"--labels=node.kubernetes.io/a=b,x.kubelet.kubernetes.io/a=b,node.cluster.x-k8s.io/a=b",
		"--labels=kubernetes.io=a,kubernetes.io.example.org/a=b,desk,",
		"--labels=a=$(cut -d, -f1 /etc/a),b=${B:-x,y z},c=%H,d={{ v1.local_hostname }},$MORE,topology.kubernetes.io/$LEVEL=a",
		`"--labels=a=b" "--debug" --labels= --labels c=d;`,
		`--kubelet-extra-args="--node-labels=a=b --max-pods=50"`,
		"--labels=kubernetes.io/role=replaced --kubelet-extra-args=--node-labels=a=b",
		"--labels=a=b,\\\nc=d",
		`--labels="a=$(awk '{printf("%d", int($2))}' /a | cut -d, -f1)"`,
		"--labels=a=@replaced --labels=a=b",
		`$(test -e /dev/nvidia0 && echo "--labels=gpu=true --taints=gpu:NoSchedule")`,
		"$( (test -e /dev/nvidia0 && echo --labels=gpu=true) || true)",
		"$(xargs -I{} echo --labels={} </etc/labels)",
		"$(xargs -I{} echo --labels=rack=r-{} --labels=room=r-{} </etc/rack)",
		"--labels=rack=r-$(head -1 /etc/node-labels)",
	} {
		require.Empty(t, labelFindings(t, args), args)
	}
}

func TestLabels_AreEachNamed(t *testing.T) {
	found := labelFindings(t, "--labels=k8s.io/a=b,c=d --labels kubernetes.io/role=desk")
	require.Len(t, found, 2)
	require.Regexp(t, `"k8s.io/a".*"kubernetes.io/role"`, fmt.Sprint(found))
}
