package main

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/discovery"
)

// profile records the management API server for three seconds, if the run has a directory for
// profiles. The returned function waits until the CPU profile is written.
func (f fleet) profile(round string) (wait func() error) {
	var recording errgroup.Group
	if f.profiles != "" {
		server, err := discovery.NewDiscoveryClientForConfig(f.env.Management.Config)
		f.OK(err)
		recording.Go(func() error {
			data, err := server.RESTClient().Get().AbsPath("/debug/pprof/profile").Param("seconds", "3").DoRaw(f.Ctx)
			if err != nil {
				return fmt.Errorf("profiling the API server: %w", err)
			}
			return os.WriteFile(filepath.Join(f.profiles, round+".pprof"), data, 0o600)
		})
	}
	return recording.Wait
}
