package manager

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// fromEnvironment sets the flags that are not on the command line from environment variables, for
// example --leader-elect from FIVESPOT_LEADER_ELECT. Two flags have no variable. Scripts keep a
// release number in FIVESPOT_VERSION. A stored Deployment may have its own namespace in
// FIVESPOT_NAMESPACE, which as --namespace would hide all other machines.
func fromEnvironment(flags *pflag.FlagSet, lookup func(string) (string, bool)) error {
	var errs []error
	flags.VisitAll(func(flag *pflag.Flag) {
		name := "FIVESPOT_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		value, there := lookup(name)
		if !there || flag.Changed || flag.Name == "version" || flag.Name == "namespace" {
			return
		}
		if err := flag.Value.Set(value); err != nil {
			errs = append(errs, fmt.Errorf("%s=%q: %w", name, value, err))
		}
	})
	return errors.Join(errs...)
}
