// The command 5spot-reclaim-agent is ./agent for `go install`, which names a program after its
// directory.
package main

import (
	"os"

	"5spot.finos.org/node-reclaim/agent/program"
)

func main() { os.Exit(program.Main()) }
