package main

import (
	"fmt"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// mayPush returns an error unless the registry would accept an image of that name. It uses the
// credentials of Docker and Podman.
func mayPush(image string) error {
	tag, err := name.NewTag(image, name.StrictValidation)
	if err != nil {
		return fmt.Errorf("%q is not the name of an image; REGISTRY is a host and a path in lower case, for example registry.example.org/platform", image)
	}
	_, err = acceptedLogin(tag)
	return err
}

// push pushes a layout that write has made, under the name that it was built for.
func push(dir string) error {
	top, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return fmt.Errorf("%s has no image; run make image or make release: %w", dir, err)
	}
	entries, err := top.IndexManifest()
	if err != nil {
		return err
	}
	for _, entry := range entries.Manifests {
		index, err := top.ImageIndex(entry.Digest)
		if err != nil {
			return err
		}
		tag, err := name.NewTag(entry.Annotations[nameAnnotation], name.StrictValidation)
		if err != nil {
			return fmt.Errorf("%s was built without a registry; build it with REGISTRY: %w", dir, err)
		}
		login, err := acceptedLogin(tag)
		if err != nil {
			return err
		}
		if err := remote.WriteIndex(tag, index, remote.WithAuthFromKeychain(login)); err != nil {
			return fmt.Errorf("pushing %s: %w", tag, err)
		}
		fmt.Printf("pushed %s@%s\n", tag, entry.Digest)
	}
	return nil
}
