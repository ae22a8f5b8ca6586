package lend

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// Files that k0smotron writes for Sources. The clean-up removes them.
const (
	bundleFile  = "/etc/systemd/system/k0sworker.service.d/20-image-bundle.conf"
	mirrorFile  = "/etc/k0s/containerd.d/mirror.toml"
	mirrorHosts = "/etc/k0s/containerd.d/mirror"
)

// Sources are where a host gets k0s and images, instead of the Internet. The values are raw user
// input.
type Sources struct {
	Preinstalled        bool
	URL, Bundle, Mirror string
}

// Warnings returns the sources whose names suggest a format that the host cannot use.
func (s Sources) Warnings() (warnings []string) {
	const compressed = `gz|gzip|tgz|zst|zstd|tzst|xz|txz|bz2|tbz2?|lz4|lzma|lz|z|zip|7z|rar`
	if regexp.MustCompile(`(?i)\.(` + compressed + `)/*$`).MatchString(inventory.Clean(s.Bundle)) {
		warnings = append(warnings, "Warning: --image-bundle names a compressed file, which k0s cannot import; "+
			"unpack it on the host, and give the plain tar file.")
	}
	if regexp.MustCompile(`(?i)\.(tar|` + compressed + `)$`).MatchString(inventory.Clean(s.URL)) {
		warnings = append(warnings, "Warning: --k0s-url names an archive or a compressed file, which the host cannot run; "+
			"unpack it on the server, and give the URL of the program.")
	}
	return warnings
}

// Use writes sources into spec.bootstrapSpec, in which they replace those of the model.
func (m Model) Use(s Sources) error {
	switch {
	case s == Sources{}:
		return nil
	case m.Field("bootstrapSpec.kind") != "K0sWorkerConfig":
		return fmt.Errorf("%s has no K0sWorkerConfig; leave out the flags for k0s and images, or choose another template with --like", m.GetName())
	case s.Preinstalled && s.URL != "":
		return errors.New("--k0s-preinstalled cannot be combined with --k0s-url; give one of them")
	}
	return cmp.Or(m.useK0s(s), m.useBundle(s.Bundle), m.useMirror(s.Mirror))
}

func (m Model) useK0s(s Sources) error {
	const preinstalled, download = "bootstrapSpec.spec.preInstalledK0s", "bootstrapSpec.spec.downloadURL"
	if s.Preinstalled {
		m.remove(download)
		return m.Set(map[string]any{preinstalled: true})
	}
	if s.URL == "" {
		return nil
	}
	address, err := plainURL("--k0s-url", s.URL, "https://files.example.org/k0s")
	if err != nil {
		return err
	}
	m.remove(preinstalled)
	return m.Set(map[string]any{download: address.String()})
}

// plainURL returns a URL that means the same to a shell, because k0smotron writes it into a command
// of root without quotes. Its errors do not repeat the URL, which may have a password.
func plainURL(flag, typed, example string) (*url.URL, error) {
	text := inventory.Clean(typed)
	address, err := url.Parse(text)
	switch {
	case len(text) > 2000 || err != nil || address.Hostname() == "" || address.Scheme != "https" && address.Scheme != "http":
		return nil, fmt.Errorf("%s must be an http(s) URL of at most 2000 characters, for example %s", flag, example)
	case address.User != nil:
		return nil, fmt.Errorf("%s contains credentials, which would be exposed on every host and in k0smotron's log; use a URL without them", flag)
	case !regexp.MustCompile(`^[\w.:/@%+=,~-]+$`).MatchString(text):
		return nil, fmt.Errorf("%s has a space, a query or shell syntax; give a URL of letters, digits and .:/@%%+=,~_- like %s", flag, example)
	}
	address.Host = strings.ToLower(address.Host)
	return address, nil
}

// useBundle links the bundle into the data directory when k0s starts. k0s reset deletes only the link.
func (m Model) useBundle(typed string) error {
	if typed == "" {
		return nil
	}
	bundle := path.Clean(inventory.Clean(typed))
	switch {
	case len(bundle) > 1000 || !regexp.MustCompile(`^/[\w.+/-]+$`).MatchString(bundle):
		return fmt.Errorf("--image-bundle %.80q: give the absolute path of one file on the host, using only letters, digits and ._+-, like /opt/k0s/images.tar", bundle)
	case regexp.MustCompile(`^/(home|root|run|media|mnt|tmp|var/tmp|var/lib/k0s)(/|$)`).MatchString(bundle):
		return fmt.Errorf("--image-bundle %.80q is in a directory that is hidden from k0s or is emptied; move it, for example to /opt/k0s", bundle)
	case strings.Contains(m.bootstrap(), "--data-dir"):
		return fmt.Errorf("--image-bundle needs the default data directory, and %s has --data-dir; add the bundle to a manifest for --like", m.GetName())
	}
	return m.setFile(bundleFile, fmt.Sprintf(`[Service]
ExecStartPre=/bin/ls -L %s
ExecStartPre=/bin/mkdir -p /var/lib/k0s/images
ExecStartPre=/bin/ln -sf %[1]s /var/lib/k0s/images/5spot-bundle.tar
`, bundle))
}

// useMirror makes containerd ask the mirror first, for all registries. From 1.36, k0s has
// containerd 2, and exits if it finds the earlier format.
func (m Model) useMirror(typed string) error {
	if typed == "" {
		return nil
	}
	mirror, err := plainURL("--registry-mirror", typed, "https://mirror.example.org")
	if err != nil {
		return err
	}
	k0s, err := version.ParseGeneric(m.version())
	if err != nil {
		return errors.New("--registry-mirror depends on the version of k0s, which is unknown; give --k0s-version")
	}
	format, plugin := 3, "io.containerd.cri.v1.images"
	if k0s.LessThan(version.MajorMinor(1, 36)) {
		format, plugin = 2, "io.containerd.grpc.v1.cri"
	}
	hosts := fmt.Sprintf("[host.%q]\ncapabilities = [\"pull\", \"resolve\"]\n", strings.TrimRight(mirror.String(), "/"))
	if strings.HasPrefix(mirror.Path, "/v2/") {
		hosts += "override_path = true\n"
	}
	return cmp.Or(m.setFile(mirrorFile, fmt.Sprintf("version = %d\n[plugins.%q.registry]\nconfig_path = %q\n", format, plugin, mirrorHosts)),
		m.setFile(mirrorHosts+"/_default/hosts.toml", hosts))
}

// setFile adds a file to the K0sWorkerConfig, or replaces it in its place.
func (m Model) setFile(name, content string) error {
	files, _, err := unstructured.NestedSlice(m.Object, inSpec(fileList)...)
	if err != nil {
		return fmt.Errorf("spec.%s of %s must be a list", fileList, m.GetName())
	}
	hasName := func(file any) bool {
		fields, _ := file.(map[string]any)
		return fields["path"] == name
	}
	place := slices.IndexFunc(files, hasName)
	if place < 0 {
		place = len(files)
	}
	files = slices.DeleteFunc(files, hasName)
	return m.Set(map[string]any{fileList: slices.Insert(files, place, any(map[string]any{"path": name, "permissions": "0644", "content": content}))})
}
