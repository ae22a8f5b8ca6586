package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// The Machine still has the key of the address at which it has joined. Recording that would replace the
// key for the new address, so that any computer there could get the next loan.
func TestHostKey_IsNotRecordedForAFormerAddress(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		given := "ws-9:22 ssh-ed25519 " + d.Key().Fingerprint
		d.Move("ws-9")
		d.spec(specOtherHost)
		d.setKey(given)
		d.w.Always("the key for the new address stays", 5*time.Minute, func() bool { return d.recordedKey() == given })
		require.Equal(t, v1beta1.PhaseActive, d.Phase())
	})
}
