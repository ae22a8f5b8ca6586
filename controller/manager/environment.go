package manager

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// fromEnvironment sets the flags that are not on the command line from environment variables, for
// example --leader-elect from FIVESPOT_LEADER_ELECT.
func fromEnvironment(flags *pflag.FlagSet, lookup func(string) (string, bool)) error {
	lookup = withLeaseNamespace(flags, lookup)
	var errs []error
	flags.VisitAll(func(flag *pflag.Flag) {
		name := "FIVESPOT_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
		value, there := lookup(name)
		if !there || flag.Changed || flag.Name == "version" { // scripts keep a release number in FIVESPOT_VERSION
			return
		}
		if err := flag.Value.Set(value); err != nil {
			errs = append(errs, fmt.Errorf("%s=%q: %w", name, value, err))
		}
	})
	return errors.Join(errs...)
}

// withLeaseNamespace reads FIVESPOT_NAMESPACE as the namespace of the Lease, unless another one is
// given for that. The Deployment of an earlier version sets it in this meaning, and the variable
// survives a new image or a Helm installation. As --namespace, it would hide all other machines.
func withLeaseNamespace(flags *pflag.FlagSet, lookup func(string) (string, bool)) func(string) (string, bool) {
	const variable, leaseVariable = "FIVESPOT_NAMESPACE", "FIVESPOT_LEADER_ELECTION_NAMESPACE"
	namespace, _ := lookup(variable)
	lease, _ := lookup(leaseVariable)
	if flags.Changed("leader-election-namespace") {
		lease = flags.Lookup("leader-election-namespace").Value.String()
	}
	if otherLease := lease != "" && lease != namespace; namespace == "" || otherLease {
		return lookup
	}
	return func(name string) (string, bool) {
		if name == variable || name == leaseVariable {
			return namespace, name == leaseVariable
		}
		return lookup(name)
	}
}
