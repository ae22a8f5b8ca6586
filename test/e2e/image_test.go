package e2e

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// idlerImage has an idle program with three names. All pods run it, and it is also their
// pause container.
const idlerImage = "localhost/idler:1"

func buildAgent(t testing.TB) string {
	t.Helper()
	agent, err := workstation.BuildAgent(t.Context(), t.TempDir())
	require.NoError(t, err)
	return agent
}

func agentImage(t testing.TB) string {
	t.Helper()
	image, _ := buildImage(t, buildAgent(t), "localhost/5spot-reclaim-agent:latest")
	return image
}

// buildImage builds the image of a program like `make image`, for the architecture of this machine
// only. It returns the archive and the digest.
func buildImage(t testing.TB, program, name string) (file, digest string) {
	t.Helper()
	out := filepath.Join(t.TempDir(), filepath.Base(program))
	run(t, "go", "run", "-C", filepath.Join(controlplane.Root(), "tools", "image"), ".",
		"-name", name, "-version", "test", "-user", "0:0", "-about", "test", "-out", out, runtime.GOARCH+"="+program)
	var index struct{ Manifests []struct{ Digest string } }
	require.NoError(t, json.Unmarshal([]byte(read(t, out+"/index.json")), &index))
	return out + ".tar", index.Manifests[0].Digest
}

func read(t testing.TB, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func run(t testing.TB, command ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	require.NoError(t, err, "%v: %s", command, out)
}

// idlerArchive returns idlerImage in the format of `docker save`.
func idlerArchive(t testing.TB, program string) string {
	const config = `{"architecture":%q,"os":"linux","config":{"Entrypoint":["/idler"]},"rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`
	file := &fstest.MapFile{Data: []byte(program), Mode: 0o755}
	layer := pack(t, fstest.MapFS{"idler": file, "java": file, "stubborn": file})
	return string(pack(t, fstest.MapFS{
		"layer.tar":     {Data: layer},
		"config.json":   {Data: fmt.Appendf(nil, config, runtime.GOARCH, sha256.Sum256(layer))},
		"manifest.json": {Data: fmt.Appendf(nil, `[{"Config":"config.json","RepoTags":[%q],"Layers":["layer.tar"]}]`, idlerImage)},
	}))
}

func pack(t testing.TB, files fstest.MapFS) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	require.NoError(t, errors.Join(w.AddFS(files), w.Close()))
	return archive.Bytes()
}
