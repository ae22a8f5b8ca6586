package main

import (
	"fmt"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/idle"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const ownersProgram = "bench-needle"

// endToEnd measures the time from the start of a process until its Node is deleted.
func endToEnd(parent report.Bench, program string) report.Section {
	b := start(parent, program, &stubk0smotron.Options{Host: func(string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{Name: "app", Count: podsPerNode}}}
	}})
	host, err := workstation.NewFixture(b.Ctx, b.env.Child, ownersProgram)
	b.OK(err)
	agent, err := host.StartAgent(host.Agent)
	b.OK(err)
	b.env.Add(agent.Stop)
	b.OK(b.env.Admin.Create(b.Ctx, testenv.ScheduledMachine(host.Name, "192.0.2.1", ownersProgram)))
	d := desk{b, host, lent{Namespace: testenv.Namespace, Name: host.Name}}
	ours, alone := b.Repeat(20, d.startProgram), b.Repeat(5, d.deleteMachine)
	met := report.Median(ours) <= report.Median(alone)/50 && slices.Max(ours) <= 100*time.Millisecond
	return report.Section{
		Title: "From program start to Node deletion",
		Result: fmt.Sprintf("The Node is deleted %s after the owner starts a listed program, whereas Cluster API alone takes %s to delete it.",
			report.Time(report.Median(ours)), report.Time(report.Median(alone))),
		How: fmt.Sprintf("One workstation has %d pods. The agent, the controller, both API servers and Cluster API's core manager are real; k0smotron and the kubelet are simulated. "+
			"The time is measured from the call that starts a process, including the fork, until a watch reports the deletion of the Node. For comparison, the "+
			"same Machine is deleted without the controller. Cluster API does not drain the Node, and the infrastructure object is deleted immediately.", podsPerNode),
		Columns: report.LatencyColumns(),
		Rows: []report.Row{
			report.LatencyRow("agent and controller", ours).Within("median ≤ 1/50 of Cluster API alone, slowest ≤ 100 ms", met),
			report.LatencyRow("Cluster API alone", alone),
		},
	}
}

// desk is a bench with one workstation and its agent.
type desk struct {
	bench
	host *workstation.Fixture
	key  lent
}

// awaitLent waits until the workstation has joined and has all pods, and its agent is armed.
func (d desk) awaitLent() {
	d.awaitPhase(d.key, v1beta1.PhaseActive)
	d.await("the pods of the workstation", func() bool { return len(d.podsOn(d.key)) == podsPerNode })
	d.OK(d.host.Await(d.Ctx, "armed"))
}

// startProgram starts the owner's program. After the removal it releases the workstation.
func (d desk) startProgram() time.Duration {
	d.awaitLent()
	awaitGone, program := d.followNode(d.key.Name), idle.Command(d.host.Owner)
	began := time.Now()
	d.OK(program.Start())
	took := awaitGone(began)[0]
	d.OK(program.Process.Kill())
	_ = program.Wait() // it was killed
	sm := d.awaitPhase(d.key, v1beta1.PhaseDisabled)
	d.OK(d.env.Admin.Patch(d.Ctx, sm, merge(`{"metadata":{"annotations":{%q:%q}}}`, v1beta1.ReleaseAnnotation, sm.Status.Reclaim.ID)))
	return took
}

// deleteMachine is the removal to compare with: Cluster API deletes the Node, and the controller
// creates the Machine again. Cluster API does not delete the pods.
func (d desk) deleteMachine() time.Duration {
	d.awaitLent()
	pods, awaitGone := d.podsOn(d.key), d.followNode(d.key.Name)
	began := time.Now()
	d.OK(d.env.Admin.Delete(d.Ctx, machineOf(d.key)))
	took := awaitGone(began)[0]
	d.OK(d.deletePods(pods, 0))
	return took
}
