// The command 5spot-reclaim-agent runs under systemd on a workstation that is lent to a cluster.
package main

import (
	"os"

	"5spot.finos.org/node-reclaim/agent/program"
)

func main() { os.Exit(program.Main()) }
