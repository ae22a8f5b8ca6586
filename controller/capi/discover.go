package capi

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// CheckInstalled returns an error unless the management cluster serves Machines in Version.
func CheckInstalled(mapper meta.RESTMapper) error {
	if _, err := mapper.RESTMapping(Kind("Machine").GroupKind(), Version); err != nil {
		return fmt.Errorf("the management cluster serves no Machines of %s/%s; install Cluster API 1.11 or later first: %w", Group, Version, err)
	}
	return nil
}

// Serves reports whether the management cluster serves a kind.
func Serves(mapper meta.RESTMapper, kind schema.GroupVersionKind) (bool, error) {
	_, err := mapper.RESTMapping(kind.GroupKind(), kind.Version)
	if err == nil || meta.IsNoMatchError(err) {
		return err == nil, nil
	}
	return false, fmt.Errorf("checking whether the management cluster serves %s: %w", kind.Kind, err)
}
