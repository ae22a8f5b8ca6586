// Package upgrade replaces each released version of the controller and its manifests with this one, on
// real control planes.
package upgrade

import (
	"os"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestMain(m *testing.M) {
	testenv.ControllerMain()
	ctrl.SetLogger(logr.Discard())
	os.Exit(m.Run())
}
