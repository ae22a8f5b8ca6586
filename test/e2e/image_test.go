package e2e

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// idlerImage has an idle program with two names: /idler and /java. All pods run it, and it is also
// their pause container.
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
	text, err := os.ReadFile(filepath.Join(out, "index.json"))
	require.NoError(t, err)
	var index struct{ Manifests []struct{ Digest string } }
	require.NoError(t, json.Unmarshal(text, &index))
	return out + ".tar", index.Manifests[0].Digest
}

// buildIdler builds a static binary of the idle program.
func buildIdler(t testing.TB) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "idler")
	require.NoError(t, controlplane.Build(t.Context(), path, "./bats/idler"))
	program, err := os.ReadFile(path)
	require.NoError(t, err)
	return program
}

func run(t testing.TB, command ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	require.NoError(t, err, "%v: %s", command, out)
}

// archive creates an image in the format of `docker save`. Its only layer has the program under
// each of the names; the first one is the entry point.
func archive(t testing.TB, image string, program []byte, names ...string) string {
	t.Helper()
	var files []file
	for _, name := range names {
		files = append(files, file{name, 0o755, program})
	}
	layer := pack(t, files...)
	config, err := json.Marshal(map[string]any{
		"architecture": runtime.GOARCH, "os": "linux", "config": map[string]any{"Entrypoint": []string{"/" + names[0]}},
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
	require.NoError(t, err)
	manifest, err := json.Marshal([]any{map[string]any{"Config": "config.json", "RepoTags": []string{image}, "Layers": []string{"layer.tar"}}})
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "image.tar")
	whole := pack(t, file{"config.json", 0o644, config}, file{"layer.tar", 0o644, layer}, file{"manifest.json", 0o644, manifest})
	require.NoError(t, os.WriteFile(path, whole, 0o600))
	return path
}

type file struct {
	name    string
	mode    int64
	content []byte
}

func pack(t testing.TB, files ...file) []byte {
	t.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, f := range files {
		require.NoError(t, w.WriteHeader(&tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.content))}))
		_, err := w.Write(f.content)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return archive.Bytes()
}
