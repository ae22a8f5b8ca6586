package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoin_StillTestsAFirewallThatIsNeverSaved(t *testing.T) {
	t.Parallel()
	never := Join{HasOwner: true, SkippedChecks: []string{CheckSavedRules}}
	for name, test := range map[string]struct {
		join          Join
		rules, broken string
		status        int
	}{
		"may be saved": {Join{HasOwner: true}, likeDocker, "", StatusFirewallUnlisted},
		"never saved":  {never, likeDocker, "", 0},
		"rule of nft":  {never, likeDocker + "\n" + chain("ip", "input", "0; policy drop"), "", StatusFirewallAtRisk},
		"no unshare":   {never, likeDocker, "unshare", StatusFirewallUntested},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNetfilter(t, os.Getenv("PATH"), test.rules)
			h.program(t, "iptables", "echo 'iptables v1.8.7 (nf_tables)'")
			if test.broken != "" {
				h.program(t, test.broken, "exit 1")
			}
			status, output := h.joinAs(t, test.join)
			require.Equal(t, test.status, status, output)
			if status == StatusFirewallUnlisted {
				require.Contains(t, output, "5spot.finos.org/firewall-saved=never")
			}
		})
	}
}
