package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
)

// registryWithLogin returns the address of a registry that requires the password "right".
func registryWithLogin(t *testing.T) string {
	images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "right" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		images.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// withFiles makes a directory with these files the only source of logins.
func withFiles(t *testing.T, files map[string]string) {
	home := t.TempDir()
	for variable, below := range map[string]string{
		"HOME": "", "DOCKER_CONFIG": ".docker", "XDG_CONFIG_HOME": ".config", "XDG_RUNTIME_DIR": "session", "REGISTRY_AUTH_FILE": "chosen.json",
	} {
		t.Setenv(variable, filepath.Join(home, below))
	}
	for name, text := range files {
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(home, name)), 0o700))
		check(t, os.WriteFile(filepath.Join(home, name), []byte(text), 0o600))
	}
}

func TestPush_FindsTheLoginOfDockerOrPodman(t *testing.T) {
	const docker, podman = ".docker/config.json", "session/containers/auth.json"
	host := registryWithLogin(t)
	entry := func(path, password string) string {
		return fmt.Sprintf(`%q: {"auth": %q}`, host+path, base64.StdEncoding.EncodeToString([]byte("user:"+password)))
	}
	auths := func(entries ...string) string { return `{"auths": {` + strings.Join(entries, ",") + `}}` }
	right, stale := auths(entry("", "right")), auths(entry("", "stale"))
	d := description{name: host + "/platform/agent:v1", binaries: []binary{{"amd64", "go.mod"}}}
	dir := filepath.Join(t.TempDir(), "image")
	check(t, write(d, dir))
	for name, files := range map[string]map[string]string{
		"Docker, and a stale one of Podman": {docker: right, podman: stale},
		"Podman alone":                      {podman: right},
		"Podman, and Docker without one":    {docker: auths(), podman: right},
		"Podman, and a stale one of Docker": {docker: stale, podman: right},
		"Docker's helper is missing":        {docker: `{"credsStore": "not-installed"}`, podman: right},
		"Podman's permanent file":           {docker: auths(), podman: auths(), ".config/containers/auth.json": right},
		"REGISTRY_AUTH_FILE":                {docker: auths(), "chosen.json": right},
		"a login to a path":                 {podman: auths(entry("", "stale"), entry("/other", "stale"), entry("/platform", "right"))},
	} {
		t.Run(name, func(t *testing.T) {
			withFiles(t, files)
			check(t, mayPush(d.name))
			check(t, push(dir))
		})
	}
	withFiles(t, map[string]string{docker: stale, podman: stale})
	if err := mayPush(d.name); err == nil || !strings.Contains(err.Error(), "log in with docker or podman") {
		t.Errorf("without a valid login: %v", err)
	}
}
