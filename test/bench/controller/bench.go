package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// writers is the number of concurrent requests of this program.
const writers = 16

// bench has a management and a child cluster.
type bench struct {
	report.Bench
	env *testenv.Environment
	// controller is the process that is measured, and metrics the address of its metrics.
	controller *process.Process
	metrics    string
}

// start starts the clusters and the controller, with its default flags, including leader election. If
// the controller ends, for example because it could not renew its Lease, the benchmark fails with the
// end of its log. Without a program, it is built.
func start(parent report.Bench, program string, hosts *stubk0smotron.Options) bench {
	env, err := testenv.Start(parent.Ctx, testenv.Options{Hosts: hosts})
	parent.OK(err)
	parent.Cleanup(func() { parent.OK(env.Stop()) })
	b := bench{Bench: parent, env: env, metrics: process.FreeAddress()}
	b.OK(env.Admin.Create(b.Ctx, &corev1.Namespace{Name: "5spot-system"}))
	if program == "" {
		program = env.Management.File("5spot-controller")
		b.OK(controlplane.Build(b.Ctx, program, "./cmd/5spot-controller"))
	}
	b.controller, err = process.Start(exec.Command(program, "--kubeconfig="+env.Management.KubeconfigFile(), "--health-address=0", "--metrics-address="+b.metrics,
		"--probe-hosts=false", "--max-joins=0")) // the hosts are simulated
	b.OK(err)
	b.Cleanup(func() { _ = b.controller.Stop() })
	var lost context.CancelCauseFunc
	b.Ctx, lost = context.WithCancelCause(b.Ctx)
	go func() {
		<-b.controller.Ended()
		log := b.controller.Log()
		lost(errors.New("the controller has ended: " + log[max(0, len(log)-1000):]))
	}()
	return b
}

// requests reads from the controller's metrics how many requests it has sent to the management
// cluster, including watches and the Lease.
func (b bench) requests() (all, conflicts float64) {
	counter := regexp.MustCompile(`(?m)^rest_client_requests_total\{code="(.*?)",host="(.*?)".*\} (.*)$`)
	for _, series := range counter.FindAllStringSubmatch(process.Get("http://"+b.metrics+"/metrics"), -1) {
		count, err := strconv.ParseFloat(series[3], 64)
		b.OK(err)
		if !strings.Contains(b.env.Management.Config.Host, series[2]) {
			continue
		}
		if all += count; series[1] == "409" {
			conflicts += count
		}
	}
	require.Positive(b, all, "the controller's metrics count no requests")
	return all, conflicts
}

// each calls a function for every element, for up to limit at once.
func each[T any](limit int, all []T, call func(T) error) error {
	var group errgroup.Group
	group.SetLimit(limit)
	for _, element := range all {
		group.Go(func() error { return call(element) })
	}
	return group.Wait()
}

func merge(format string, args ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, args...))
}
