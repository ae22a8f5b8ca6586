package installer

import (
	"context"
	"errors"
	"strings"

	"5spot.finos.org/node-reclaim/agent/installer/systemd"
)

// KubeletServers returns the URLs of the API server in the kubelet's kubeconfigs. The pod does not
// mount these files: their paths differ between hosts, and they lead to the kubelet's credential. So
// systemd extracts the URLs.
func KubeletServers(ctx context.Context, files Files, host *systemd.Systemd, kubeconfigs []string) ([]string, error) {
	if err := files.Remove(serversPath); err != nil {
		return nil, err
	}
	runErr := host.Run(ctx, serversPath, append([]string{"/bin/grep", "-hsoE", `https://[^"'[:space:]]+`}, kubeconfigs...)...)
	text, err := files.Read(serversPath)
	return strings.Fields(string(text)), errors.Join(runErr, err, files.Remove(serversPath))
}
