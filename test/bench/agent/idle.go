package main

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

func (b bench) idleCost() report.Section {
	s := report.Section{
		Title: "At rest",
		How: "The agent listens to process events on an idle machine for two minutes, without a connection to logind. " +
			"For comparison, a program only keeps its own Node in memory through client-go's typed client.",
		Columns: []string{"share of one CPU", "RSS", "size of the binary"},
	}
	w := b.cluster()
	file, err := os.Stat(w.Agent)
	b.OK(err)
	agent := b.agent(w)
	defer func() { b.OK(agent.Stop()) }()
	typed, err := process.Start(exec.Command(os.Args[0], "-typed", w.Kubeconfig(), w.Name))
	b.OK(err)
	defer typed.End(syscall.SIGTERM)
	require.Eventually(b, func() bool { return typed.Log() != "" }, time.Minute, 10*time.Millisecond)
	require.Equal(b, ".", typed.Log())

	b.Wait(5 * time.Second) // until both are idle
	rest := b.AtRest(agent.PID(), typed.PID())
	row := func(what string, r report.Rest, file string) report.Row {
		return report.Row{What: what, Cells: []string{fmt.Sprintf("%.2f %%", r.Percent), fmt.Sprintf("%.0f MiB", r.RSS), file}}
	}
	s.Result = fmt.Sprintf("The idle agent uses %.2f %% of one CPU and %.0f MiB of memory.", rest[0].Percent, rest[0].RSS)
	s.Rows = []report.Row{
		row("agent at rest", rest[0], fmt.Sprintf("%.0f MB", float64(file.Size())/1e6)).Within("< 0.1 %, ≤ 18 MiB", rest[0].Percent < 0.1 && rest[0].RSS <= 18),
		row("typed client", rest[1], "–"), // it is a part of this program
	}
	return s
}

// keepNode is the program to compare with. It keeps one Node in memory, and prints a dot when it
// has it.
func (b bench) keepNode(kubeconfig, name string) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	b.OK(err)
	client, err := kubernetes.NewForConfig(config)
	b.OK(err)
	own := informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.FieldSelector = "metadata.name=" + name })
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, own)
	nodes := factory.Core().V1().Nodes().Informer()
	factory.Start(b.Ctx.Done())
	factory.WaitForCacheSync(b.Ctx.Done())
	require.Len(b, nodes.GetStore().List(), 1)
	fmt.Print(".")
	<-b.Ctx.Done()
}
