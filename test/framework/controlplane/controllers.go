package controlplane

import (
	"strings"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// StartControllers starts a controller manager with only the named controllers. Stop it before c.
func (c *ControlPlane) StartControllers(names ...string) (*process.Process, error) {
	return c.start(controllerManagerBinary, "--controllers="+strings.Join(names, ","), "--leader-elect=false", "--secure-port=0",
		"--flex-volume-plugin-dir="+c.dir.Join("flex"))
}
