package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	nodeName = "ws-1"
	pods     = 40
	// promise is the maximum time from exec until the Node is deleted.
	promise = 5 * time.Second
	// joinTimeout and leaveTimeout limit the other waits.
	joinTimeout  = 2 * time.Minute
	leaveTimeout = time.Minute
)

type demo struct {
	settings   settings
	dir        *process.Dir
	log        *os.File
	env        *testenv.Environment
	controller *process.Process
	host       *workstation.Workstation
	sm         *v1beta1.ScheduledMachine
	began      time.Time
	program    *process.Process // java
	process.Cleanup
}

func newDemo(s settings) (*demo, error) {
	dir, err := process.NewDir("5spot-demo-")
	if err != nil {
		return nil, fmt.Errorf("creating a directory: %w", err)
	}
	d := &demo{settings: s, dir: dir, began: time.Now(), sm: testenv.ScheduledMachine(nodeName, "127.0.0.1", "java", "idea")}
	d.Add(dir.Remove)
	if d.log, err = os.Create(dir.Join("log")); err != nil {
		return nil, errors.Join(err, d.Stop())
	}
	d.Add(d.log.Close)
	logger := logr.FromSlogHandler(slog.NewTextHandler(d.log, nil))
	ctrl.SetLogger(logger)
	klog.SetLogger(logger)
	return d, nil
}

// play runs the steps of the demo. If one fails, it prints the errors in the log.
func (d *demo) play(ctx context.Context) error {
	for _, act := range []func(context.Context) error{d.startClusters, d.lend, d.remove} {
		err := act(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			d.showLog()
			return cmp.Or(d.exited(), err)
		}
	}
	if d.settings.keep {
		return d.keep(ctx)
	}
	fmt.Println("\nDEMO_KEEP=1 make demo leaves everything running, and prints commands to try.")
	return nil
}

// startClusters starts the control planes, Cluster API, the stand-in for k0smotron, and the
// controller.
func (d *demo) startClusters(ctx context.Context) error {
	hosts := stubk0smotron.Options{HostStopTime: 3 * time.Second, Host: func(string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{
			Name: "app", Count: pods, Labels: map[string]string{"app": "app"}, ForbidEviction: true,
		}}}
	}}
	var err error
	d.env, err = testenv.Start(ctx, testenv.Options{Hosts: &hosts, Progress: func(step string) { d.say("starting %s", step) }})
	if err != nil {
		return err
	}
	d.Add(d.env.Stop)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, err := d.env.Child.RunKubectl(ctx, "label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline"); err != nil {
		return err
	}
	d.say("starting 5spot-controller")
	d.controller, err = d.env.StartController(d.env.Management.Kubeconfig, "--probe-hosts=false", "--log-format=text")
	if err == nil {
		d.Add(d.controller.Stop)
	}
	return err
}

// lend creates the ScheduledMachine and waits for its Node and pods.
func (d *demo) lend(ctx context.Context) error {
	d.say("creating ScheduledMachine %s/%s with killIfCommands %v", testenv.Namespace, nodeName, d.sm.Spec.KillIfCommands)
	if err := d.env.Admin.Create(ctx, d.sm); err != nil {
		return err
	}
	if err := d.await(ctx, joinTimeout, "phase Active", d.isActive); err != nil {
		return err
	}
	d.say("Node %s is in the child cluster, with %d pods that a PodDisruptionBudget protects from eviction", nodeName, pods)
	return nil
}

func (d *demo) say(format string, args ...any) {
	fmt.Printf("%6.1f s  %s\n", time.Since(d.began).Seconds(), fmt.Sprintf(format, args...))
}

// showLog prints the last errors and warnings of the controller and the stand-ins for Cluster API's
// providers.
func (d *demo) showLog() {
	text, err := os.ReadFile(d.log.Name())
	if err != nil {
		return
	}
	if d.controller != nil {
		text = append(text, d.controller.Log()...)
	}
	var complaints []string
	for line := range strings.Lines(string(text)) {
		if strings.Contains(line, "level=ERROR") || strings.Contains(line, "level=WARN") {
			complaints = append(complaints, line)
		}
	}
	if len(complaints) > 0 {
		fmt.Fprintf(os.Stderr, "\nThe last errors in the log:\n%s\n", strings.Join(complaints[max(0, len(complaints)-10):], ""))
	}
}
