package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

const specOwnCommands = `"bootstrapSpec":{"spec":{"preStartCommands":["install-drivers"]}}`

func (d hostFixture) lend(spec string) hostFixture {
	d.add(spec).AwaitLent(5 * time.Minute)
	return d
}

// keepMachine adds a finalizer that no client removes.
func (d hostFixture) keepMachine() hostFixture {
	machine := d.Machine().DeepCopy()
	machine.SetFinalizers(append(machine.GetFinalizers(), "example.org/stays"))
	require.NoError(d.t, d.w.Management.Update(d.t.Context(), machine))
	return d
}

func (d hostFixture) pauseCluster(paused bool) {
	d.patch(d.w.Management, d.w.Cluster(), fmt.Sprintf(`{"spec":{"paused":%t}}`, paused))
}

// staysQuiet lets time pass in which check has no error and no alert fires.
func (m *monitor) staysQuiet(d time.Duration) {
	m.t.Helper()
	for range d / scrapeInterval {
		m.w.Always("check has no error", scrapeInterval, func() bool { return check.Machine(m.SM(), time.Now()).Level != check.Error })
		m.scrape()
		require.Empty(m.t, m.firing)
	}
}

func TestVerdict_LastingFaultHasAnErrorAndAnAlertWithin30Minutes(t *testing.T) {
	const stuck, replaced, apiError = "FiveSpotMachineBlocked", "FiveSpotMachineReplaced", "FiveSpotAPIError"
	const leave = specClosed + "," + specNoGrace
	refuses := func(status int) func(hostFixture) { return func(d hostFixture) { d.add("").Refusal = status } }
	joinsWith := func(defect sim.Defect) func(hostFixture) { return func(d hostFixture) { d.add("").Break(defect) } }
	down := sim.Answer{Refuse: webhookDown("failed calling webhook")}
	type fault struct {
		alert, says string
		begin       func(hostFixture)
	}
	each(t, map[string]fault{
		"full disk":          {stuck, k0smotron.DiskFull.Message(), refuses(hostscripts.StatusDiskFull)},
		"firewall":           {stuck, k0smotron.FirewallAtRisk.Message(), refuses(hostscripts.StatusFirewallAtRisk)},
		"port in use":        {stuck, k0smotron.PortInUse.Message(), refuses(hostscripts.StatusPortInUse)},
		"check fails":        {stuck, "hostunfit", refuses(hostscripts.StatusUnchecked)},
		"no sudo":            {stuck, k0smotron.HostNotWritable.Message(), joinsWith(sim.NoSudo)},
		"revoked key":        {replaced, "no Ready Node", joinsWith(sim.NoLogin)},
		"no registration":    {replaced, "no Ready Node", joinsWith(sim.NoRegistration)},
		"Node is not Ready":  {replaced, "no Ready Node", func(d hostFixture) { d.lend("").Break(sim.NotReady) }},
		"no agent":           {replaced, "agents error", joinsWith(sim.NoAgentImage)},
		"invalid schedule":   {stuck, "InvalidSchedule", func(d hostFixture) { d.add(specInvalid) }},
		"invalid entry":      {stuck, "InvalidEntry", func(d hostFixture) { d.lend("").spec(`"killIfCommands":["idea","kubelet"]`) }},
		"disk pressure":      {stuck, "DiskPressure", func(d hostFixture) { d.lend("").SetPressure(corev1.NodeDiskPressure, true) }},
		"deletion hangs":     {stuck, "MachineDeleting", func(d hostFixture) { d.lend("").keepMachine().spec(leave) }},
		"reclaim hangs":      {stuck, "MachineDeleting", func(d hostFixture) { d.lend("").keepMachine().Start(sim.Program) }},
		"kill switch hangs":  {stuck, "MachineDeleting", func(d hostFixture) { d.lend("").keepMachine().spec(specKill) }},
		"child cluster down": {"FiveSpotChildClusterLost", "child cluster", func(d hostFixture) { d.lend("").w.ChildDown() }},
		"no Cluster": {stuck, "ClusterGone", func(d hostFixture) {
			require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.w.Cluster()))
			d.w.Pass(time.Second)
			d.add("")
		}},
		"address in use": {stuck, "another machine", func(d hostFixture) {
			d.other("ws-2").lend("")
			d.w.Add(d.Name, sim.Address("ws-2"))
		}},
		"drain fails": {stuck, "Draining", func(d hostFixture) {
			d.lend("").answer("list Pod", down)
			d.spec(leave + `,"nodeDrainTimeout":"0s"`)
		}},
		"ConfigMap is refused": {"FiveSpotAgentNotArmed", "NotProjected", func(d hostFixture) {
			d.lend("").forbid("patch ConfigMap")
			d.spec(`"killIfCommands":["idea","java"]`)
		}},
		"agent dies during a pause": {stuck, "Silent", func(d hostFixture) {
			d.lend("").pauseCluster(true)
			d.Break(sim.AgentDead)
		}},
		"DELETE fails in a reclaim": {apiError, "failed calling webhook", func(d hostFixture) {
			d.lend("").answer("delete Machine", down)
			d.request()
		}},
		"owner waits": {"FiveSpotRequestWaiting", "its owner waits", func(d hostFixture) {
			d.lend("").answer("get Node", down)
			d.request()
		}},
	}, func(t *testing.T, d hostFixture, _ string, f fault) {
		d.w.Allow(sim.RuleOneEvent, sim.RuleNodeGone)
		f.begin(d)
		m := d.monitor()
		for range 30 * time.Minute / scrapeInterval {
			d.w.Pass(scrapeInterval)
			if m.scrape(); slices.Contains(m.firing, f.alert) {
				break
			}
		}
		require.Contains(t, m.firing, f.alert)
		report := check.Machine(d.SM(), time.Now())
		require.Equal(t, check.Error, report.Level)
		require.Contains(t, fmt.Sprint(report), f.says)
	})
}

// Each wait lasts longer than a deadline and an alert together. What follows it gets a new deadline.
func TestVerdict_ExplainedWaitHasNoErrorAndNoAlert(t *testing.T) {
	type wait struct{ begin, end func(hostFixture) }
	nothing := func(hostFixture) {}
	each(t, map[string]wait{
		"off at the start":       {func(d hostFixture) { d.add("").PowerOff() }, hostFixture.PowerOn},
		"off while lent":         {func(d hostFixture) { d.lend("").PowerOff() }, hostFixture.PowerOn},
		"asleep while lent":      {func(d hostFixture) { d.lend("").Sleep() }, hostFixture.PowerOn},
		"off at the end":         {func(d hostFixture) { d.lend("").PowerOff(); d.spec(specClosed) }, hostFixture.PowerOn},
		"off at the kill switch": {func(d hostFixture) { d.lend("").PowerOff(); d.spec(specKill) }, hostFixture.PowerOn},
		"owner works late":       {func(d hostFixture) { d.add("").Start(sim.Program) }, func(d hostFixture) { d.Close(sim.Program) }},
		"owner keeps the host":   {func(d hostFixture) { d.add("").Break(sim.KeepFile) }, func(d hostFixture) { d.Repair(sim.KeepFile) }},
		"battery":                {func(d hostFixture) { d.add("").Refusal = hostscripts.StatusOnBattery }, func(d hostFixture) { d.Refusal = 0 }},
		"long grace period":      {func(d hostFixture) { d.lend("").spec(specClosed + `,"gracefulShutdownTimeout":"41m"`) }, nothing},
		"slow commands":          {func(d hostFixture) { d.add(specOwnCommands).SetUpTime = 41 * time.Minute }, nothing},
		"cordon":                 {func(d hostFixture) { d.lend("").EditNode(func(n *corev1.Node) { n.Spec.Unschedulable = true }) }, nothing},
		"pause":                  {func(d hostFixture) { d.lend("").pauseCluster(true); d.spec(specClosed) }, func(d hostFixture) { d.pauseCluster(false) }},
		"reclaim during a pause": {func(d hostFixture) { d.lend("").pauseCluster(true); d.Start(sim.Program) }, func(d hostFixture) { d.pauseCluster(false) }},
		"asleep after a refusal for the owner": {func(d hostFixture) {
			d.add("").Start(sim.Program)
			d.w.Pass(5 * time.Minute)
			d.Sleep()
		}, hostFixture.PowerOn},
		"long drain": {func(d hostFixture) {
			d.lend("").blockEvictions()
			d.spec(specClosed + "," + specNoGrace + `,"nodeDrainTimeout":"41m"`)
		}, nothing},
		"no agent is required": {func(d hostFixture) {
			d.add("").Break(sim.NoAgentImage)
			d.annotate(d.SM(), v1beta1.AgentCheckAnnotation, `"off"`)
		}, nothing},
		"another machine holds the host": {func(d hostFixture) {
			d.other("ws-2").lend("").reclaim()
			d.w.Add(d.Name, sim.Address("ws-2"))
		}, nothing},
	}, func(_ *testing.T, d hostFixture, _ string, w wait) {
		d.PullTime = 30 * time.Second
		w.begin(d)
		m := d.monitor()
		m.staysQuiet(40 * time.Minute)
		w.end(d)
		m.staysQuiet(12 * time.Minute)
	})
}

func TestVerdict_SilentNodeCountsAsOffWithoutProbes(t *testing.T) {
	noProbes := func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) { r.Hosts.Probe = nil }
	sim.Run(t, sim.Options{Plant: noProbes}, func(t *testing.T, w *sim.World) {
		d := hostFixture{w.Lent("ws-1"), t, w}
		d.PowerOff()
		d.monitor().staysQuiet(40 * time.Minute)
		d.awaitCondition("HostAway=/", "")
	})
}

func TestVerdict_EndsWhenTheHostIsRepaired(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").Refusal = hostscripts.StatusDiskFull
		d.w.Pass(8 * time.Minute)
		d.w.StopController()
		d.w.StartController(sim.Flags{})
		d.w.Pass(3 * time.Minute)
		require.Equal(t, v1beta1.ReasonHostUnfit, blocked(d.Host), "a restart does not move the deadline")
		d.awaitRefusal(k0smotron.DiskFull)
		d.Refusal = 0
		d.AwaitLent(5 * time.Minute)
		d.monitor().staysQuiet(time.Minute)
	})
}

func TestVerdict_NamesTheFinalizerThatStays(t *testing.T) {
	eachLent(t, specNoGrace, map[string]string{"schedule": specClosed, "kill switch": specKill}, func(_ *testing.T, d hostFixture, spec string) {
		d.keepMachine().spec(spec)
		d.awaitCondition("ShuttingDown=True/MachineDeleting", "example.org/stays")
	})
}

func TestKillSwitch_ThatCannotBeRecordedHasAnEventAndAnAlert(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		stop := failWith(d.w, "patch ScheduledMachine/status", 0, webhookDown)
		d.spec(specKill)
		d.w.Pass(2 * time.Minute)
		require.Equal(t, 1.0, d.w.Metric(failing))
		d.requireEvents(1, v1beta1.ReasonAPIError)
		stop()
		d.awaitOut(v1beta1.PhaseTerminated)
		require.Zero(t, d.w.Metric(failing))
	})
}

func TestWaitingOwner_IsInTheMessageColumn(t *testing.T) {
	sim.Run(t, sim.Options{Flags: sim.Flags{SuspendEject: true}}, func(t *testing.T, w *sim.World) {
		d := hostFixture{w.Lent("ws-1"), t, w}
		d.request()
		w.Pass(time.Minute)
		require.Contains(t, d.SM().Status.Message, "its owner still waits")
		d.annotateNode(reclaim.AnnotationRequested, "false")
		w.Pass(time.Minute)
		require.Empty(t, d.SM().Status.Message)
	})
}

func TestJoinQueue_FailedStatusUpdateIsRepeated(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.add(specClosed).AwaitPhase(v1beta1.PhaseInactive, time.Minute)
		for _, name := range "abcdef" {
			d.w.Add(string(name)).SetUpTime = 4 * time.Minute
		}
		d.w.Pass(5 * time.Second)
		stop := failWith(d.w, "patch ScheduledMachine/status", 0, webhookDown)
		d.spec(specOpen)
		d.w.Pass(3 * time.Second)
		stop()
		d.awaitCondition("Ready=False/Pending", "")
		require.Nil(t, d.Machine())
	})
}

func TestJoinQueue_FailedStatusUpdateDoesNotLeaveTheHostAway(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.PowerOff()
		d.add("").awaitCondition("HostAway=True/HostAway", "")
		for _, name := range "abcdef" {
			d.w.Add(string(name)).SetUpTime = 4 * time.Minute
		}
		d.w.Pass(5 * time.Second)
		stop := failWith(d.w, "patch ScheduledMachine/status", 0, webhookDown)
		d.PowerOn()
		d.w.Pass(90 * time.Second)
		stop()
		d.awaitCondition("HostAway=/", "")
		require.Nil(t, d.Machine())
	})
}
