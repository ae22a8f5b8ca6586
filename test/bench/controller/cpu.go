package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// program is a process that takes part in a measurement.
type program struct {
	name string
	pid  int
}

func (b bench) programs() []program {
	return []program{
		{"management API server", b.serverPID(b.env.Management, controlplane.APIServerBinary)},
		{"management etcd", b.serverPID(b.env.Management, controlplane.EtcdBinary)},
		{"child API server", b.serverPID(b.env.Child, controlplane.APIServerBinary)},
		{"child etcd", b.serverPID(b.env.Child, controlplane.EtcdBinary)},
		{"controller", b.controller.PID()},
		{"the benchmark and its proxies", os.Getpid()},
	}
}

// serverPID finds a server by the directory in its arguments, because envtest does not export PIDs.
func (b bench) serverPID(of *controlplane.ControlPlane, binary string) int {
	all, err := procfs.AllProcs()
	b.OK(err)
	for _, p := range all {
		args, _ := p.CmdLine() // empty if the process has ended
		if len(args) > 0 && strings.HasSuffix(args[0], binary) && strings.Contains(strings.Join(args, " "), of.File("")+"/") {
			return p.PID
		}
	}
	require.FailNow(b, binary+" is not running")
	return 0
}

// meterCPU returns a function that reports the CPU time of each program since this call.
func (b bench) meterCPU(programs []program) func() []time.Duration {
	before := make([]time.Duration, len(programs))
	since := func() (used []time.Duration) {
		for i, p := range programs {
			total, _ := b.Usage(p.pid)
			used = append(used, total-before[i])
		}
		return used
	}
	before = since()
	return since
}

func cpuTable(programs []program, ours, bare []time.Duration) string {
	rows := []string{"| CPU time of | reclaims | bare deletes |", "|---|---|---|"}
	for i, p := range programs {
		rows = append(rows, fmt.Sprintf("| %s | %.2f s | %.2f s |", p.name, ours[i].Seconds(), bare[i].Seconds()))
	}
	return strings.Join(rows, "\n")
}
