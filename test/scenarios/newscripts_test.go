package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// refuse adds a machine whose owner has the program open.
func (d hostFixture) refuse() {
	d.Start(sim.Program)
	d.add("").w.Pass(time.Minute)
}

func TestNewScripts_ReplaceARefusingMachineOnce(t *testing.T) {
	each(t, map[string]string{"no hash": "null", "another hash": `"0"`}, func(t *testing.T, d hostFixture, _, hash string) {
		d.refuse()
		d.annotate(d.Machine(), v1beta1.HostScriptsAnnotation, hash)
		d.w.Await("there is a new Machine", time.Minute, func() bool { return d.Joins() == 2 })
		require.Equal(t, hostscripts.Hash(), d.Machine().GetAnnotations()[v1beta1.HostScriptsAnnotation])
		d.w.Pass(time.Hour)
		d.Close(sim.Program)
		d.AwaitLent(5 * time.Minute)
		require.Equal(t, 2, d.Joins())
	})
}

func TestNewScripts_KeepOtherMachines(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"it is lent": func(d hostFixture) { d.add("").AwaitLent(time.Minute) },
		"its join runs": func(d hostFixture) {
			d.SetUpTime = 10 * time.Minute
			d.add("").w.Pass(time.Minute)
		},
		"its host is off": func(d hostFixture) {
			d.refuse()
			d.PowerOff()
			d.w.Pass(time.Minute)
		},
		"a Node has its name": func(d hostFixture) {
			d.refuse()
			require.NoError(d.t, d.w.Child.Create(d.t.Context(), &corev1.Node{Name: d.Name}))
			d.w.Pass(time.Second)
		},
		"no new one could be created": func(d hostFixture) {
			d.refuse()
			d.spec(`"bootstrapSpec":{"spec":{"files":[{"path":"/etc/a","content":"a","append":true}]}}`)
		},
	}, func(_ *testing.T, d hostFixture, _ string, prepare func(hostFixture)) {
		prepare(d)
		d.annotate(d.Machine(), v1beta1.HostScriptsAnnotation, "null")
		d.w.Always("the Machine stays", 5*time.Minute, func() bool { return d.Joins() == 1 && !d.machineDeleted() })
	})
}

func TestNewScripts_InAFleetDoNotDelayAReclaim(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	withLent(t, "", func(_ *testing.T, lent hostFixture) {
		w := lent.w
		var refusing []hostFixture
		for i := range 200 {
			d := lent.other(fmt.Sprintf("busy-%03d", i))
			d.Start(sim.Program)
			refusing = append(refusing, d.add(""))
		}
		allHave := func(joins int) func() bool {
			return func() bool {
				return !slices.ContainsFunc(refusing, func(d hostFixture) bool { return d.Joins() != joins })
			}
		}
		w.Await("all have a Machine", time.Hour, allHave(1))
		w.Pass(time.Minute)
		w.StopController()
		for _, d := range refusing {
			d.annotate(d.Machine(), v1beta1.HostScriptsAnnotation, "null")
		}
		w.StartController(sim.Flags{})
		w.Await("the first Machine is deleted", time.Minute, func() bool { return slices.ContainsFunc(refusing, hostFixture.machineDeleted) })
		w.Pass(time.Second)

		lent.Start(sim.Program)
		w.Await("the lent host is clean", 8*time.Second, lent.Clean) // at most one burst of deletions is ahead
		w.Await("all have a new Machine", 10*time.Minute, allHave(2))
		w.Always("none is replaced again", 3*time.Minute, allHave(2))
	})
}
