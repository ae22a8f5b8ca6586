package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const specDedicated = `"hostNetworking":"Dedicated"`

func TestDedicatedIP_WithAPoolIsAnErrorUntilCorrected(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add(specDedicated+`,"infrastructureSpec":{"spec":{"pool":"desks"}}`).awaitCondition("TemplatesValid=False/InvalidSpec", "spec.hostNetworking")
		d.w.Always("no Machine is created", 10*time.Minute, func() bool { return d.Joins() == 0 })
		require.Equal(t, v1beta1.PhaseError, d.SM().Status.Phase)
		d.spec(`"infrastructureSpec":{"spec":{"pool":null}}`)
		d.AwaitLent(3 * time.Minute)
		require.Regexp(t, `^02(-[0-9a-f]{2}){5}$`, d.Machine().GetLabels()[v1beta1.MACAddressLabel])
	})
}

func TestDedicatedIP_DoesNotReplaceALentMachine(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.add("").AwaitLent(time.Minute)
		d.spec(specDedicated)
		d.w.Always("the Machine stays", 30*time.Minute, func() bool { return d.Joins() == 1 && d.Node() != nil })
	})
}
