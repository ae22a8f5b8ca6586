package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// description has the content and metadata of an image.
type description struct {
	name, version string
	// user is UID:GID. about describes the image in one sentence.
	user, about string
	created     time.Time
	binaries    []binary
	zones       zones
}

type binary struct{ architecture, path string }

// program returns the name of the binary, which it also has in the image.
func (b binary) program() string { return filepath.Base(b.path) }

// index returns one index with an image for each architecture.
func (d description) index() (v1.ImageIndex, error) {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, b := range d.binaries {
		image, err := d.image(b)
		if err != nil {
			return nil, fmt.Errorf("building the image for %s: %w", b.architecture, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add:      image,
			Platform: &v1.Platform{OS: "linux", Architecture: b.architecture},
		})
	}
	return index, nil
}

func (d description) image(b binary) (v1.Image, error) {
	content, err := os.ReadFile(b.path)
	if err != nil {
		return nil, err
	}
	layer, err := d.layer(b.program(), content)
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{
		Layer: layer, MediaType: types.OCILayer,
		History: v1.History{Created: v1.Time{Time: d.created}, CreatedBy: "tools/image"},
	})
	if err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	return mutate.ConfigFile(image, d.configure(config.DeepCopy(), b))
}

// configure sets the entrypoint, user and labels. The binary is in the root directory, because no
// directory of a host is mounted there.
func (d description) configure(config *v1.ConfigFile, b binary) *v1.ConfigFile {
	config.OS, config.Architecture, config.Created = "linux", b.architecture, v1.Time{Time: d.created}
	config.Config = v1.Config{
		Entrypoint: []string{"/" + b.program()},
		User:       d.user,
		WorkingDir: "/",
		Labels: map[string]string{
			"org.opencontainers.image.title":       b.program(),
			"org.opencontainers.image.description": d.about,
			"org.opencontainers.image.version":     d.version,
			"org.opencontainers.image.licenses":    "Apache-2.0",
		},
	}
	if d.zones.version != "" {
		config.Config.Labels[zoneLabel] = d.zones.version
	}
	return config
}

// files returns the content of the layer by path. Directories end with a slash. They are listed so that
// their mode does not depend on the container runtime.
func (d description) files(program string, content []byte) map[string][]byte {
	files := map[string][]byte{program: content}
	for name, rules := range d.zones.files {
		name = path.Join(zoneDir, name)
		files[name] = rules
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			files[dir+"/"] = nil
		}
	}
	return files
}

// layer returns a layer with the binary and the zone files, if there are any.
func (d description) layer(program string, content []byte) (v1.Layer, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	files := d.files(program, content)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := &tar.Header{
			Typeflag: tar.TypeReg, Name: name, Size: int64(len(files[name])), Mode: 0o755, ModTime: d.created, Format: tar.FormatUSTAR,
		}
		if strings.HasSuffix(name, "/") {
			header.Typeflag = tar.TypeDir
		} else if name != program {
			header.Mode = 0o644
		}
		if err := w.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(archive.Bytes())), nil
	}, tarball.WithMediaType(types.OCILayer))
}
