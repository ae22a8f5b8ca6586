package controlplane

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStart_ShowsLastLinesOfAServerThatExits(t *testing.T) {
	assets := Require(t)
	for _, broken := range []string{EtcdBinary, APIServerBinary} {
		t.Run(broken, func(t *testing.T) {
			dir := t.TempDir()
			for _, name := range []string{EtcdBinary, APIServerBinary, KubectlBinary, CAPIBinary, capiCRDs} {
				if name != broken {
					require.NoError(t, os.Symlink(filepath.Join(assets, name), filepath.Join(dir, name)))
				}
			}
			const script = "#!/bin/sh\n[ \"$1\" = --help ] || { echo the disk is full >&2; exit 1; }\n"
			require.NoError(t, os.WriteFile(filepath.Join(dir, broken), []byte(script), 0o755))
			t.Setenv("KUBEBUILDER_ASSETS", dir)

			_, err := Start(Options{})
			require.ErrorContains(t, err, broken+" has exited")
			require.ErrorContains(t, err, "the disk is full")
			require.NotContains(t, err.Error(), "timeout")
		})
	}
}

func TestServerLog_NoticesALaterExit(t *testing.T) {
	log := &serverLog{name: "server"}
	server := exec.Command("sh", "-c", "read line; seq 1000 1100")
	server.Stdout, server.Stderr = log, log
	stdin, err := server.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, server.Start())
	require.NoError(t, log.exited())

	require.NoError(t, stdin.Close())
	require.NoError(t, server.Wait())
	require.ErrorContains(t, log.exited(), "1099\n1100")
	require.NotContains(t, log.exited().Error(), "1000")
}
