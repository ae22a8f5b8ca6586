// Package manager runs the controllers in one process, with flags, caches, health checks and
// metrics.
package manager

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client/config"

	"5spot.finos.org/node-reclaim/internal/version"

	_ "time/tzdata" // the image holds no zone database
)

// Options are the values of the flags.
type Options struct {
	// Namespace is the only namespace that is watched; empty means all.
	Namespace string
	// LeaderElect enables leader election with a Lease in LeaderElectionNamespace.
	LeaderElect             bool
	LeaderElectionNamespace string
	// SuspendEject suspends the removals that Nodes request.
	SuspendEject bool
	// PodKillWait is how long an emergency removal waits for the pods to end before it deletes the
	// Machine.
	PodKillWait time.Duration
	// ProbeHosts delays the creation and deletion of a Machine until its host answers over SSH.
	ProbeHosts bool
	// AssumeHostOffAfter is the time after which the volumes of a silent host are detached; 0 means
	// never.
	AssumeHostOffAfter time.Duration
	// LateCordon cordons a Node when its drain begins, instead of when its schedule closes.
	LateCordon bool
	// MaxJoins is the maximum number of hosts that join at the same time; 0 means no limit.
	MaxJoins int
	// HealthAddress and MetricsAddress are the addresses to listen on; "0" disables them.
	HealthAddress  string
	MetricsAddress string
	// LogFormat is text or json. LogTo is where logs are written; nil means standard error.
	LogFormat string
	LogTo     io.Writer
}

// Defaults returns the defaults of the options that Wire reads.
func Defaults() Options { return Options{PodKillWait: 10 * time.Second, ProbeHosts: true, MaxJoins: 4} }

// Command returns the root command.
func Command() *cobra.Command {
	o := Defaults()
	var kubeconfig string
	command := &cobra.Command{
		Use:           "5spot-controller",
		Short:         "Lends workstations to child clusters on a schedule, and removes one at once when its owner needs it",
		Long:          long,
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		PreRunE:       func(cmd *cobra.Command, _ []string) error { return fromEnvironment(cmd.Flags(), os.LookupEnv) },
		RunE: func(cmd *cobra.Command, _ []string) error {
			cluster, err := managementCluster(kubeconfig)
			if err != nil {
				return err
			}
			return Run(cmd.Context(), cluster, o)
		},
	}
	flags := command.Flags()
	flags.StringVar(&kubeconfig, "kubeconfig", "", "kubeconfig of the management cluster; default: KUBECONFIG, then the pod's own ServiceAccount")
	flags.BoolVar(&o.LeaderElect, "leader-elect", true, "elect a leader among the replicas; the others are on standby")
	flags.StringVar(&o.LeaderElectionNamespace, "leader-election-namespace", "5spot-system", "namespace of the Lease for leader election")
	flags.StringVar(&o.Namespace, "namespace", "", "reconcile the ScheduledMachines of this namespace only; empty: all namespaces")
	flags.BoolVar(&o.SuspendEject, "suspend-eject", false,
		"suspend the removals that Nodes request; requests stay pending and are handled when the flag is removed. "+
			"Removals in progress, holds and the kill switch are not affected")
	flags.DurationVar(&o.PodKillWait, "pod-kill-wait", o.PodKillWait,
		"how long an emergency removal waits for the Node's pods to end before it deletes the Machine, unless the host's clean-up kills them; 0: no wait")
	flags.BoolVar(&o.ProbeHosts, "probe-hosts", o.ProbeHosts,
		"create and delete a Machine only while its host answers over SSH; false if only the infrastructure provider can reach the hosts")
	flags.DurationVar(&o.AssumeHostOffAfter, "assume-host-off-after", 0,
		"detach the volumes of a host whose kubelet and SSH port have been silent for this long; a host that still runs can then damage them; 0: never")
	flags.BoolVar(&o.LateCordon, "late-cordon", false, "cordon a Node after spec.gracefulShutdownTimeout, instead of when its schedule closes")
	flags.IntVar(&o.MaxJoins, "max-joins", o.MaxJoins, "maximum number of hosts that join at the same time, less than the number of workers of the infrastructure provider; 0: no limit")
	flags.StringVar(&o.HealthAddress, "health-address", ":8081", "address of /healthz and /readyz; 0: off")
	flags.StringVar(&o.MetricsAddress, "metrics-address", "127.0.0.1:8080", "address of /metrics; 0: off")
	flags.StringVar(&o.LogFormat, "log-format", "text", "text or json")
	command.AddCommand(version.Command())
	command.CompletionOptions.DisableDefaultCmd = true
	return command
}

const long = `Lends workstations to child clusters on a schedule, and removes one at once when its owner needs it.

Every flag can also be set by an environment variable, for example --leader-elect by FIVESPOT_LEADER_ELECT. The command line takes precedence.`

func managementCluster(kubeconfig string) (*rest.Config, error) {
	if kubeconfig == "" {
		cluster, err := config.GetConfig()
		if err != nil {
			return nil, fmt.Errorf("finding the management cluster: %w; give --kubeconfig", err)
		}
		return cluster, nil
	}
	cluster, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	return cluster, nil
}

func (o Options) validate() error {
	if o.Namespace != "" && len(validation.IsDNS1123Label(o.Namespace)) > 0 {
		return fmt.Errorf("--namespace %q is not the name of one namespace; leave it out to handle all", o.Namespace)
	}
	if o.PodKillWait < 0 {
		return errors.New("--pod-kill-wait must not be negative; 0 is no wait")
	}
	if o.AssumeHostOffAfter < 0 {
		return errors.New("--assume-host-off-after must not be negative; 0 is never")
	}
	if o.MaxJoins < 0 {
		return errors.New("--max-joins must not be negative; 0 is no limit")
	}
	if o.LogFormat != "text" && o.LogFormat != "json" {
		return fmt.Errorf("--log-format %q is neither text nor json", o.LogFormat)
	}
	return nil
}

func (o Options) logger() logr.Logger {
	to := o.LogTo
	if to == nil {
		to = os.Stderr
	}
	if o.LogFormat == "json" {
		return logr.FromSlogHandler(slog.NewJSONHandler(to, nil))
	}
	return logr.FromSlogHandler(slog.NewTextHandler(to, nil))
}
