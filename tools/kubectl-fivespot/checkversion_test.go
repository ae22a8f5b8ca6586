package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The machines have k0s v1.37.2+k0s.0, and the cluster's version is unknown at first.
func k0sVersionDoesNotFit(t *testing.T, i *installation) {
	setCluster := func(version string) {
		kubectl(t, i.Management, `-n team-a patch k0smotroncontrolplane team-a-child --type=merge -p {"spec":{"version":"`+version+`"}}`)
	}
	setCluster("v1.37.0-k0s.1")
	i.finds(t)
	setCluster("v1.36.3-k0s.2")
	i.finds(t, `warning templates: k0s v1.37.2\+k0s.0 .* cluster's v1.36.3\+k0s.2.* \[ws-1 ws-2\] => kubectl .*patch sm NAME -n team-a .*`)

	_, err := i.run(t, strings.Fields("lend ws-3 -n=team-a --like=ws-1 --address=ws-3.test")...)
	require.NoError(t, err)
	suggested := regexp.MustCompile(`Warning: ws-3: k0s v1.37.2.* v1.36.3.*: (kubectl .*)`).FindStringSubmatch(i.stderr.String())
	require.NotNil(t, suggested, i.stderr.String())
	gitOps{&i.server, t.TempDir(), filepath.Dir(i.Management.Kubectl()) + ":" + os.Getenv("PATH")}.sh(t, suggested[1])
	for _, command := range []string{"lend ws-3 --for=1h", "lend ws-3 --address=ws-3.test --ssh-secret=key"} {
		_, err = i.run(t, strings.Fields(command+" -n=team-a")...)
		require.NoError(t, err)
		require.Empty(t, i.stderr.String(), command)
	}
	kubectl(t, i.Management, "-n team-a delete sm ws-3")
	setCluster("")
}
