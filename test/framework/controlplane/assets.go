package controlplane

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Names of the binaries in the assets directory.
const (
	EtcdBinary      = "etcd"
	APIServerBinary = "kube-apiserver"
	KubectlBinary   = "kubectl"
	CAPIBinary      = "capi-core"
	capiCRDs        = "capi-crds"
)

// Root returns the root directory of the repository that contains the working directory. Binaries
// that are built with -trimpath do not know where their source is.
func Root() string {
	dir, _ := os.Getwd()
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "tools", "controlplane", "build.sh")); err == nil {
			return dir
		}
	}
	return "."
}

// Build builds a static binary of a program of the repository, such as ./demo, at path. Its version
// is "test".
func Build(ctx context.Context, path, source string) error {
	const flags = "-ldflags=-s -w -X 5spot.finos.org/node-reclaim/internal/version.version=test"
	// Unlike go build, go run keeps the linked program in the build cache.
	build := exec.CommandContext(ctx, "go", "run", "-trimpath", flags, "-exec=install -D", source, path)
	build.Dir, build.Env = Root(), append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w: %s", source, err, out)
	}
	return nil
}

// Assets returns the directory of the binaries: KUBEBUILDER_ASSETS, or the cache of
// tools/controlplane. It does not build them. If one is missing, the error contains the command
// that builds it.
func Assets() (string, error) {
	cmd := exec.Command("bash", filepath.Join(Root(), "tools", "controlplane", "build.sh"), "where")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("asking tools/controlplane/build.sh for the binaries: %w: %s", err, stderr.String())
	}
	dir := strings.TrimSpace(string(out))
	for _, name := range []string{EtcdBinary, APIServerBinary, KubectlBinary, CAPIBinary, capiCRDs} {
		if _, err := os.Stat(filepath.Join(dir, name)); errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("%s is not in %s: run `make controlplane`", name, dir)
		}
	}
	return dir, nil
}

// Require is Assets for a test, which is skipped without them; in CI it fails. With -short the test
// is always skipped.
func Require(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a control plane: not run with -short")
	}
	dir, err := Assets()
	if err != nil {
		Unavailable(t, err.Error())
	}
	return dir
}

// Unavailable skips a test because something is missing. With CI set it fails the test instead.
func Unavailable(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}
