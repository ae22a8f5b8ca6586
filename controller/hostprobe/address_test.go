package hostprobe

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestAddress_IgnoresSpelling(t *testing.T) {
	for spec, want := range map[string]string{
		`{"address":" WS-1.Example.org. "}`:          "ws-1.example.org:22",
		`{"address":"[2001:DB8:0::1]","port":22}`:    "[2001:db8::1]:22",
		`{"address":"::ffff:192.0.2.1","port":2222}`: "192.0.2.1:2222",
		`{"pool":"desks"}`:                           "",
	} {
		sm := &v1beta1.ScheduledMachine{}
		sm.Spec.InfrastructureSpec.Kind, sm.Spec.InfrastructureSpec.Spec.Raw = "RemoteMachine", []byte(spec)
		require.Equal(t, want, AddressOf(sm))
	}
}
