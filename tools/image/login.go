package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/docker/cli/cli/config"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// acceptedLogin returns the first login of Docker or Podman with which an image can be pushed. The
// default keychain alone reads one file, so any configuration of Docker would hide Podman's logins.
func acceptedLogin(tag name.Tag) (authn.Keychain, error) {
	first := remote.CheckPushPermission(tag, authn.DefaultKeychain, http.DefaultTransport)
	if first == nil {
		return authn.DefaultKeychain, nil
	}
	for _, file := range podmanFiles() {
		if _, err := os.Stat(string(file)); err == nil && remote.CheckPushPermission(tag, file, http.DefaultTransport) == nil {
			return file, nil
		}
	}
	return nil, fmt.Errorf("cannot push to %s; %s: %w", tag.Context(), remedy(first), first)
}

// remedy returns what to do about a refused push. A login only helps if the registry has answered.
func remedy(err error) string {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return "its TLS certificate is not trusted, so correct REGISTRY, or name its CA in SSL_CERT_FILE"
	}
	if _, unanswered := errors.AsType[*url.Error](err); unanswered {
		return "it does not answer over HTTPS, so set REGISTRY to a registry with TLS (http:// is ignored, because nodes pull over HTTPS)"
	}
	return "correct REGISTRY, or log in with docker or podman"
}

// authFile is the path of a file in the format of containers-auth.json(5).
type authFile string

// podmanFiles returns the files in which podman, buildah and skopeo store logins.
func podmanFiles() []authFile {
	session := fmt.Sprintf("/run/containers/%d/auth.json", os.Getuid())
	if directory := os.Getenv("XDG_RUNTIME_DIR"); directory != "" {
		session = filepath.Join(directory, "containers", "auth.json")
	}
	settings := cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(os.Getenv("HOME"), ".config"))
	return []authFile{authFile(os.Getenv("REGISTRY_AUTH_FILE")), authFile(session), authFile(filepath.Join(settings, "containers", "auth.json"))}
}

// Resolve implements authn.Keychain. Podman can log in to a path of a registry, and the longest one
// counts.
func (f authFile) Resolve(repository authn.Resource) (authn.Authenticator, error) {
	file, err := os.Open(string(f))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	logins, err := config.LoadFromReader(file)
	if err != nil {
		return nil, err
	}
	key := repository.String()
	if repository.RegistryStr() == name.DefaultRegistry {
		key = strings.TrimPrefix(key, "index.") // Podman's name for Docker Hub is docker.io
	}
	for strings.Contains(key, "/") && logins.AuthConfigs[key].Username == "" {
		key = path.Dir(key)
	}
	login, found := logins.AuthConfigs[key]
	if !found || logins.CredentialHelpers[key] != "" {
		login, err = logins.GetAuthConfig(key)
	}
	return authn.FromConfig(authn.AuthConfig{Username: login.Username, Password: login.Password, IdentityToken: login.IdentityToken}), err
}
