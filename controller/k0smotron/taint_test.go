package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestAddTaints(t *testing.T) {
	type machine = v1beta1.ScheduledMachine
	const lent, rack, notArmed = "lent=1:NoSchedule", "rack:NoExecute", reclaim.TaintAgentNotArmed + ":NoSchedule"
	const both = lent + "," + rack
	server := func(*machine) {}
	workstation := func(sm *machine) { sm.Spec.KillIfCommands = []string{"idea"} }
	checkOff := func(sm *machine) { sm.Annotations = map[string]string{v1beta1.AgentCheckAnnotation: "off"} }
	for name, tt := range map[string]struct {
		change func(*machine)
		args   []any
		// flag is the value of the added --taints, and owned that of the annotation.
		flag, owned string
	}{
		"a server":                           {server, nil, both, both},
		"a server with agent-check off":      {checkOff, nil, both, both},
		"a server with one taint in args":    {server, []any{"--taints=" + lent}, rack, rack},
		"a server with both taints in args":  {server, []any{"--taints=" + both}, "", ""},
		"a server with the agent's taint":    {server, []any{"--taints=" + notArmed}, both, both},
		"a server with a profile":            {server, []any{"--profile=default"}, "", ""},
		"a server with --profile NAME":       {server, []any{"--profile", "default"}, "", ""},
		"a server with a quoted taint":       {server, []any{`--taints=lent="1":NoSchedule`}, rack, rack},
		"an empty list and agent-check off":  {func(sm *machine) { checkOff(sm); sm.Spec.KillIfCommands = []string{} }, nil, both, both},
		"a server with an empty list":        {func(sm *machine) { sm.Spec.KillIfCommands = []string{} }, nil, both, both},
		"a server without taints":            {func(sm *machine) { sm.Spec.NodeTaints = nil }, nil, "", ""},
		"a server of another provider":       {func(sm *machine) { sm.Spec.BootstrapSpec.Kind = "KubeadmConfig" }, nil, "", ""},
		"a workstation":                      {workstation, nil, notArmed + "," + both, both},
		"a workstation without taints":       {func(sm *machine) { workstation(sm); sm.Spec.NodeTaints = nil }, nil, notArmed, ""},
		"a workstation with agent-check off": {func(sm *machine) { workstation(sm); checkOff(sm) }, nil, "", ""},
		"a workstation with a profile":       {workstation, []any{"--profile=default"}, "", ""},
		"a workstation that taints itself":   {workstation, []any{"--taints=" + notArmed}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			sm := manifest(t, samplePrefix+"server.yaml")
			sm.Spec.NodeTaints = []v1beta1.NodeTaint{
				{Key: "lent", Value: "1", Effect: corev1.TaintEffectNoSchedule}, {Key: "rack", Effect: corev1.TaintEffectNoExecute},
			}
			tt.change(sm)
			spec := map[string]any{}
			if tt.args != nil {
				spec["args"] = tt.args
			}
			want := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
			got := want.DeepCopy()
			if tt.flag != "" {
				spec["args"] = append([]any{"--taints=" + tt.flag}, tt.args...)
			}
			if tt.owned != "" {
				want.SetAnnotations(map[string]string{v1beta1.RegisteredTaintsAnnotation: tt.owned})
			}
			addTaints(sm, got)
			require.Equal(t, want, got)
		})
	}
}

func TestHasTaint_ReadsArgsLikeAShell(t *testing.T) {
	for args, want := range map[string]bool{
		`--taints=rack:NoSchedule`:                                    true,
		`--taints rack=a:NoSchedule`:                                  true,
		`--taints=other:NoExecute,rack=:NoSchedule`:                   true,
		`--taints="rack=a:NoSchedule"`:                                true,
		`--taints=rack="a":NoSchedule`:                                true,
		`--taints='rack'='a':"NoSchedule"`:                            true,
		`--taints=rack=$RACK:NoSchedule`:                              true,
		`--taints=rack=${RACK:-none}:NoSchedule`:                      true,
		`--taints=rack=r-"$(cut -d: -f1,2 /etc/rack)":NoSchedule`:     true,
		`--taints=rack=$(echo $(hostname -s) | cut -c1):NoSchedule`:   true,
		`--taints=rack=$(tr -d '(' </etc/rack):NoSchedule`:            true,
		"--taints=rack=`hostname -s`:NoSchedule":                      true,
		`--taints=${TAINT:-"rack=a:NoSchedule"}`:                      true,
		`--taints=$(echo rack=a:NoSchedule)`:                          true,
		`--taints=${TAINT:=rack=a:NoSchedule}`:                        true,
		`--taints=${TAINT:="rack:NoSchedule"}`:                        true,
		`--taints=${TAINT=rack:NoSchedule}`:                           true,
		`--taints=$(T=rack:NoSchedule; echo $T)`:                      true,
		`--taints=other=rack:NoSchedule,rack:NoSchedule`:              true,
		`--kubelet-extra-args=--register-with-taints=rack:NoSchedule`: true,

		`--taints=$( T=rack:NoSchedule; echo $T )`:                      true,
		`--taints=$(cd /;T="rack=a:NoSchedule"; echo $T)`:               true,
		`--taints=$(test -e /a && T=rack:NoSchedule; echo $T)`:          true,
		`--taints=$(test -e /a || T=rack:NoSchedule; echo $T)`:          true,
		`--taints=$(if a; then T=rack:NoSchedule; fi; echo $T)`:         true,
		`--taints=$(if a; then :; else T=rack:NoSchedule; fi; echo $T)`: true,
		`--taints=$(for a in /a*; do T=rack:NoSchedule; done; echo $T)`: true,
		`--taints=$(case $A in a) T=rack:NoSchedule;; esac; echo $T)`:   true,
		`--taints=$(export T=rack:NoSchedule; printenv T)`:              true,
		`--taints=$(declare A="a b" T=rack:NoSchedule; echo ${T})`:      true,
		"--taints=$(cd /\n\tT=rack:NoSchedule; echo $T)":                true,
		"--taints=`T=rack:NoSchedule; echo $T`":                         true,

		`--taints other=rack:NoSchedule`:                         false,
		`--taints=$(a && echo other=rack:NoSchedule)`:            false,
		`--taints=$(A=1;echo other=rack:NoSchedule)`:             false,
		`--taints=$(sed 's|a|other=rack:NoSchedule|' /a)`:        false,
		`--labels=a=$other --taints=other=rack:NoSchedule`:       false,
		`--labels=a=$other --taints="other=rack:NoSchedule"`:     false,
		`--labels=a=${other} --taints='other=rack:NoSchedule'`:   false,
		`--taints=$(a; T=other=rack:NoSchedule; echo $T)`:        false,
		`--taints=$(hostname)other=rack:NoSchedule`:              false,
		"--taints=`hostname`other=rack:NoSchedule":               false,
		`--taints=other=rack:NoSchedule`:                         false,
		`--taints=other="rack:NoSchedule"`:                       false,
		`--taints "a:NoExecute,other=rack:NoSchedule"`:           false,
		`--taints='other'='rack:NoSchedule'`:                     false,
		`--taints=rack="a":NoExecute`:                            false,
		`--taints=rack="a":PreferNoSchedule`:                     false,
		`--taints=example.org/"rack":NoSchedule`:                 false,
		`--taints=other="rack":NoSchedule`:                       false,
		`--taints=racks="a":NoSchedule`:                          false,
		`--taints=rack=$(a):NoExecute,other=$(b):NoSchedule`:     false,
		`--labels=rack=a --taints=other:NoSchedule`:              false,
		`--labels=rack=$(a $(b)) --taints=other=$(c):NoSchedule`: false,
		`--labels=rack=${A} --taints=other=${B}:NoSchedule`:      false,
		"--labels=rack=`a` --taints=other=`b`:NoSchedule":        false,
	} {
		require.Equal(t, want, hasTaint("["+args+"]", v1beta1.NodeTaint{Key: "rack", Value: "a", Effect: corev1.TaintEffectNoSchedule}), args)
	}
}
