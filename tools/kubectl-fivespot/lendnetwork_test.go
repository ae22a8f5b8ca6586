package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLend_HostNetworking(t *testing.T) {
	const (
		dedicated = "../../deploy/samples/scheduledmachine-own-address.yaml"
		pasted    = "../../controller/k0smotron/testdata/pasted-script.yaml"
	)
	for _, tt := range []struct{ value, like, manifest, notes string }{
		{"Dedicated", "", "hostNetworking: Dedicated", ""},
		{" “dedicated”\r", "", "hostNetworking: Dedicated", ""},
		{"", dedicated, "hostNetworking: Dedicated", ""},
		{"SHARED", dedicated, "hostNetworking: Shared", ""},
		{"macvlan", "", "^$", "choose Shared or Dedicated"},
		{"Dedicated", pasted, "^$", "remove those files"},
		{"Shared", pasted, "^$", "sets up a network namespace"},
	} {
		manifest, notes := dryRun(t, "", "ws-2", "--address=ws-2.test", "--ssh-secret=key", "--host-networking="+tt.value, "--like="+tt.like)
		require.Regexp(t, tt.manifest, manifest, notes)
		require.Contains(t, notes, tt.notes)
	}
	manifest, _ := dryRun(t, "", "ws-2", "--address=ws-2.test", "--ssh-secret=key")
	require.NotContains(t, manifest, "hostNetworking")
}
