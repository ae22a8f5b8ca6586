package e2e

import (
	"log"
	"log/slog"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/framework/logbuffer"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// standInLog is the log of the k0smotron stub in all tests.
var standInLog = &logbuffer.Buffer{}

func TestMain(m *testing.M) {
	testenv.ControllerMain()
	if err := leaveTheNetwork(); err != nil {
		log.Fatal(err)
	}
	ctrl.SetLogger(logr.FromSlogHandler(slog.NewTextHandler(standInLog, nil)))
	m.Run()
}
