package controlplane

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha512"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/slow"
)

func TestDownload(t *testing.T) {
	slow.Test(t, "builds setup-envtest")
	archive := releaseArchive(t)
	sum := fmt.Sprintf("%x", sha512.Sum512(archive))
	for name, tt := range map[string]struct {
		hash, want string
	}{
		"a release":        {hash: sum},
		"a wrong checksum": {hash: strings.Repeat("0", len(sum)), want: "the download failed: "},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(nil)
			defer server.Close()
			file := fmt.Sprintf("envtest-v1.37.0-linux-%s.tar.gz", runtime.GOARCH)
			server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/"+file {
					_, _ = w.Write(archive)
					return
				}
				fmt.Fprintf(w, "releases:\n  v1.37.0:\n    %s: {hash: %s, selfLink: %s/%s}\n", file, tt.hash, server.URL, file)
			})
			cache := t.TempDir()
			output, err := runBuild(t, cache, "download", "ENVTEST_INDEX="+server.URL+"/index.yaml")
			if tt.want != "" {
				require.Error(t, err)
				require.Contains(t, output, tt.want)
				return
			}
			require.NoError(t, err, output)
			assets, err := runBuild(t, cache, "where")
			require.NoError(t, err)
			for _, binary := range []string{EtcdBinary, APIServerBinary, KubectlBinary} {
				content, err := os.ReadFile(filepath.Join(strings.TrimSpace(assets), binary))
				require.NoError(t, err)
				require.Equal(t, binary, string(content))
			}
		})
	}
}

// runBuild runs build.sh with an empty cache, except for Go's build cache.
func runBuild(t *testing.T, cache, command string, env ...string) (string, error) {
	t.Helper()
	goCache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(Root(), "tools", "controlplane", "build.sh"), command)
	cmd.Env = append(os.Environ(), "KUBEBUILDER_ASSETS=", "KUBERNETES_VERSION=1.37", "XDG_CACHE_HOME="+cache, "GOCACHE="+strings.TrimSpace(string(goCache)))
	cmd.Env = append(cmd.Env, env...)
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// releaseArchive returns an archive in the format of controller-tools. The content of each binary
// is its name.
func releaseArchive(t *testing.T) []byte {
	t.Helper()
	var buffer bytes.Buffer
	compressed := gzip.NewWriter(&buffer)
	files := tar.NewWriter(compressed)
	for _, name := range []string{EtcdBinary, APIServerBinary, KubectlBinary} {
		require.NoError(t, files.WriteHeader(&tar.Header{Name: "controller-tools/envtest/" + name, Mode: 0o755, Size: int64(len(name))}))
		_, err := files.Write([]byte(name))
		require.NoError(t, err)
	}
	require.NoError(t, files.Close())
	require.NoError(t, compressed.Close())
	return buffer.Bytes()
}
