package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	idleShare = 0.001
	idleRSS   = 16 << 10 // KiB
	idleBytes = 16_000_000
)

func idleCost(ctx context.Context, w *workstation.Fixture, scale float64) (report.Section, error) {
	s := report.Section{
		Title: "At rest",
		How: "The agent is armed with process events on an idle machine. For comparison, a program only keeps its own Node in memory " +
			"through client-go's typed client, as one would write it first.",
		Columns: []string{"of one processor", "RSS", "program file"},
	}
	watched := time.Duration(float64(2*time.Minute) * scale)
	agent, err := idleAgent(ctx, w, watched)
	if err != nil {
		return s, err
	}
	typed, err := idleTyped(ctx, w, watched)
	if err != nil {
		return s, err
	}
	r := agent.row("agent at rest")
	r.Budget = "< 0.1 %, ≤ 16 MiB, ≤ 16 MB"
	r.Missed = agent.share >= idleShare || agent.rss > idleRSS || agent.bytes > idleBytes
	peer := typed.row("typed client")
	peer.Cells[2] = "–" // it is a part of this program
	s.Rows = []report.Row{r, peer}
	return s, nil
}

// atRest has the resources of an idle program.
type atRest struct {
	share float64
	rss   int // KiB
	bytes int64
}

func (r atRest) row(what string) report.Row {
	return report.Row{What: what, Cells: []string{
		fmt.Sprintf("%.3f %%", 100*r.share), fmt.Sprintf("%.1f MiB", float64(r.rss)/1024), fmt.Sprintf("%.1f MB", float64(r.bytes)/1e6),
	}}
}

func idleAgent(ctx context.Context, w *workstation.Fixture, watched time.Duration) (_ atRest, err error) {
	agent, err := w.StartAgent(w.Agent)
	if err != nil {
		return atRest{}, err
	}
	defer func() { err = errors.Join(err, agent.Stop()) }()
	if err := w.Await(ctx, "armed"); err != nil {
		return atRest{}, err
	}
	return watchRest(ctx, agent.PID(), w.Agent, watched)
}

func idleTyped(ctx context.Context, w *workstation.Fixture, watched time.Duration) (atRest, error) {
	typed, err := process.Start(exec.Command(os.Args[0], "-typed", w.Kubeconfig(), w.Name))
	if err != nil {
		return atRest{}, err
	}
	defer typed.End(syscall.SIGTERM)
	ready := func(context.Context) (bool, error) { return typed.Log() == ".", nil }
	if err := process.Await(ctx, time.Minute, 10*time.Millisecond, "the typed client", ready); err != nil {
		return atRest{}, fmt.Errorf("%w: %s", err, typed.Log())
	}
	return watchRest(ctx, typed.PID(), "/proc/self/exe", watched)
}

// watchRest measures a process after it has become idle.
func watchRest(ctx context.Context, pid int, program string, watched time.Duration) (atRest, error) {
	if err := report.Wait(ctx, 5*time.Second); err != nil {
		return atRest{}, err
	}
	before, began := report.ProcessorTime(pid), time.Now()
	if err := report.Wait(ctx, watched); err != nil {
		return atRest{}, err
	}
	used := report.ProcessorTime(pid) - before
	rss, err := report.RSS(pid)
	if err != nil {
		return atRest{}, err
	}
	file, err := os.Stat(program)
	if err != nil {
		return atRest{}, err
	}
	return atRest{share: float64(used) / float64(time.Since(began)), rss: rss, bytes: file.Size()}, nil
}

// keepNode is the program to compare with. It keeps one Node in memory, and prints a dot when it
// has it.
func keepNode(ctx context.Context, kubeconfig, name string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	own := informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.FieldSelector = "metadata.name=" + name })
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, own)
	nodes := factory.Core().V1().Nodes().Informer()
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	if len(nodes.GetStore().List()) != 1 {
		return fmt.Errorf("there is no Node %s", name)
	}
	fmt.Print(".")
	<-ctx.Done()
	return nil
}
