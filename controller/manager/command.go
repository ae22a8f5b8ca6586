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
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client/config"

	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/internal/loglevel"
	"5spot.finos.org/node-reclaim/internal/version"

	_ "time/tzdata" // for zones that have no file in the image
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
	// MaxJoins is the maximum number of hosts that join at the same time; 0 means no limit.
	MaxJoins int
	// HealthAddress and MetricsAddress are the addresses to listen on; "0" disables them.
	HealthAddress  string
	MetricsAddress string
	// LogFormat is text or json. LogTo is where logs are written; nil means standard error.
	LogFormat string
	LogTo     io.Writer
	// LogLevel is the lowest level that is logged. Debug includes the levels V(1) to V(4) of logr.
	LogLevel slog.Level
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
		Example:       examples,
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
	command.Flags().StringVar(&kubeconfig, "kubeconfig", "",
		"Path to the kubeconfig of the management cluster (default: $KUBECONFIG, then the pod's ServiceAccount)")
	o.addFlags(command.Flags())
	version.AddTo(command)
	help.Install(command)
	command.CompletionOptions.DisableDefaultCmd = true
	return command
}

func (o *Options) addFlags(flags *pflag.FlagSet) {
	flags.BoolVar(&o.LeaderElect, "leader-elect", true, "Elect a leader among the replicas")
	flags.StringVar(&o.LeaderElectionNamespace, "leader-election-namespace", "5spot-system", "Namespace of the Lease")
	flags.StringVar(&o.Namespace, "namespace", "", "Reconcile only the ScheduledMachines in this namespace (default: all namespaces)")
	flags.BoolVar(&o.SuspendEject, "suspend-eject", false,
		"Suspend the removals that Nodes request. Requests stay pending until the flag is removed. "+
			"Removals in progress, holds and the kill switch are not affected")
	flags.DurationVar(&o.PodKillWait, "pod-kill-wait", o.PodKillWait,
		"How long an emergency removal waits for the Node's pods to exit before it deletes the Machine. "+
			"There is no wait if the value is 0, or if the host's clean-up kills the pods")
	flags.BoolVar(&o.ProbeHosts, "probe-hosts", o.ProbeHosts,
		"Create or delete a Machine only while its host answers on the SSH port. Set to false if only the infrastructure provider can reach the hosts. "+
			"That also turns off the check of SSH host keys")
	flags.DurationVar(&o.AssumeHostOffAfter, "assume-host-off-after", 0,
		"Detach the volumes of a host whose kubelet and SSH port have been unresponsive for this long. "+
			"If the host is still running, it can then corrupt the volumes. 0 means never")
	flags.IntVar(&o.MaxJoins, "max-joins", o.MaxJoins,
		"Maximum number of hosts that join at the same time. Keep it below the infrastructure provider's number of workers. 0 means no limit")
	flags.StringVar(&o.HealthAddress, "health-address", ":8081", "Address on which to serve /healthz and /readyz, or 0 to disable them")
	flags.StringVar(&o.MetricsAddress, "metrics-address", "127.0.0.1:8080", "Address on which to serve /metrics, or 0 to disable the endpoint")
	flags.StringVar(&o.LogFormat, "log-format", "text", "Log format: text or json")
	loglevel.AddFlag(flags, &o.LogLevel)
}

const long = `The controller lends workstations to child clusters on a schedule, and removes a workstation
immediately when its owner needs it. It normally runs as a Deployment in the management cluster.

Each setting except --namespace also has an environment variable, for example FIVESPOT_LEADER_ELECT
for --leader-elect. The command line takes precedence.`

const examples = `  # Run outside the cluster, with debug messages
  5spot-controller --kubeconfig management.conf --log-level debug

  # Reconcile one namespace, and log JSON
  5spot-controller --namespace team-a --log-format json`

func managementCluster(kubeconfig string) (*rest.Config, error) {
	if kubeconfig == "" {
		cluster, err := config.GetConfig()
		if err != nil {
			return nil, fmt.Errorf("finding the management cluster: %w; set --kubeconfig", err)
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
		return fmt.Errorf("--namespace %q is not a valid namespace name; omit the flag to watch all namespaces", o.Namespace)
	}
	if o.PodKillWait < 0 {
		return errors.New("--pod-kill-wait must not be negative; 0 means no wait")
	}
	if o.AssumeHostOffAfter < 0 {
		return errors.New("--assume-host-off-after must not be negative; 0 means never")
	}
	if o.MaxJoins < 0 {
		return errors.New("--max-joins must not be negative; 0 means no limit")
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
	options := &slog.HandlerOptions{Level: o.LogLevel}
	if o.LogFormat == "json" {
		return logr.FromSlogHandler(slog.NewJSONHandler(to, options))
	}
	return logr.FromSlogHandler(slog.NewTextHandler(to, options))
}
