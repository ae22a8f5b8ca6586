package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoin_RefusesWhileAProgramUsesTheMetricsPort(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		port, mac string
		status    int
	}{
		"default of k0s": {"8080", "", StatusPortInUse},
		"no metrics":     {"", "", 0},
		"another port":   {"18080", "", 0},
		"dedicated IP":   {"8080", nodeMAC, 0},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.write(t, "proc/net/tcp", "0: 0100007F:1F90 00000000:0000 0A 0\n") // 127.0.0.1:8080
		status, output := h.joinAs(t, Join{MACAddress: test.mac, PodNetwork: PodNetwork{MetricsPort: test.port}})
		require.Equal(t, test.status, status, "%s: %s", name, output)
		require.Equal(t, status != 0, strings.Contains(output, "metricsPort to 0"), output)
	}
}

func TestJoin_RefusesWhileAProgramTakesThePortOfGoBGP(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		port, table, address string
		status               int
	}{
		"0.0.0.0":          {"50051", "tcp", "00000000", StatusPortInUse},
		"127.0.0.1":        {"50051", "tcp", "0100007F", StatusPortInUse},
		"::":               {"50051", "tcp6", "00000000000000000000000000000000", StatusPortInUse},
		"::ffff:127.0.0.1": {"50051", "tcp6", "0000000000000000FFFF00000100007F", StatusPortInUse},
		"::1":              {"50051", "tcp6", "00000000000000000000000001000000", 0},
		"172.17.0.1":       {"50051", "tcp", "010011AC", 0},
		"newer k0s":        {"", "tcp", "00000000", 0},
	} {
		h := newHost(t, os.Getenv("PATH"))
		h.write(t, "proc/net/"+test.table, "0: "+test.address+":C383 00000000:0000 0A 0\n")
		status, output := h.joinAs(t, Join{PodNetwork: PodNetwork{GoBGPPort: test.port}})
		require.Equal(t, test.status, status, "%s: %s", name, output)
		require.Equal(t, status != 0, strings.Contains(output, "uses port 50051"), output)
	}
}
