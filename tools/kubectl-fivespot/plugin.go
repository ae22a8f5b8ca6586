package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // auth-provider in a kubeconfig, as in kubectl
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/internal/version"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// ClusterRoles of deploy/controller/rbac that the commands need.
const (
	viewRole = "5spot-scheduledmachine-view"
	editRole = "5spot-scheduledmachine-edit"
)

// plugin holds the options and dependencies of one command.
type plugin struct {
	out     io.Writer
	screen  screen
	now     func() time.Time
	connect func(clientcmd.ClientConfig) (client.Client, error)
	// childTimeout is zero for the default.
	childTimeout time.Duration

	config        clientcmd.ClientConfig
	output        string
	allNamespaces bool
	verbosity     int
}

// command returns the root command.
func (p *plugin) command() *cobra.Command {
	root := &cobra.Command{
		Use:         "kubectl-fivespot",
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl fivespot"},
		Short:       "Lend workstations to child clusters, and inspect them",
		Long: `Lend workstations to child clusters, inspect them, and return them to their
schedules after a reclaim. The plugin connects to the management cluster with
your kubeconfig and your permissions.`,
		Example: `  kubectl fivespot check -n team-a
  kubectl fivespot lend ws-2 --address ws-2.example.org --like ws-1
  kubectl fivespot status -A`,
		SilenceErrors: true,
		SilenceUsage:  true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if p.output = strings.ToLower(p.output); !slices.Contains(formats(), p.output) {
				return fmt.Errorf("--output %s: choose table, wide, json or yaml", p.output)
			}
			if p.output != "table" {
				p.screen = 0
			}
			if err := enableLog(cmd.ErrOrStderr(), p.verbosity); err != nil {
				return err
			}
			namespace := cmd.Flag("namespace").Value
			return namespace.Set(strings.ToLower(inventory.Clean(namespace.String())))
		},
	}
	root.SetOut(p.out)
	p.addGlobalFlags(root.PersistentFlags())
	root.AddCommand(p.checkCommand(), p.lendCommand(), p.statusCommand(), p.timelineCommand(), p.returnCommand(), p.previewCommand())
	version.AddTo(root)
	help.Install(root, "namespace", "output")
	p.completeFlags(root)
	return root
}

// inAllNamespaces adds the flag -A to a command.
func (p *plugin) inAllNamespaces(command *cobra.Command) *cobra.Command {
	command.Flags().BoolVarP(&p.allNamespaces, "all-namespaces", "A", false, "Include the machines of all namespaces")
	return command
}

// requestTimeout applies without --request-timeout.
const requestTimeout = time.Minute

func restConfig(from clientcmd.ClientConfig) (*rest.Config, error) {
	config, err := from.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, fmt.Errorf("the kubeconfig is missing or has no current context (%s); set KUBECONFIG or --kubeconfig to the management cluster's kubeconfig",
			strings.Join(from.ConfigAccess().GetLoadingPrecedence(), ", "))
	}
	if err != nil {
		return nil, err
	}
	config.QPS = -1 // the API server limits its clients itself
	config.WarningHandler = rest.NewWarningWriter(os.Stderr, rest.WarningWriterOptions{Deduplicate: true})
	config.Timeout = cmp.Or(config.Timeout, requestTimeout)
	return config, nil
}

// connect returns a client for the API server in the kubeconfig.
func connect(from clientcmd.ClientConfig) (client.Client, error) {
	config, err := restConfig(from)
	if err != nil {
		return nil, err
	}
	scheme := runtime.NewScheme()
	if err := errors.Join(v1beta1.AddToScheme(scheme), clientgoscheme.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	// Flux removes the fields of every manager whose name begins with kubectl, as the default does.
	return client.New(config, client.Options{Scheme: scheme, FieldOwner: "5spot"})
}

// machines reads and writes the ScheduledMachines that a command works on.
type machines struct {
	client.Client
	// namespace is empty for all namespaces.
	namespace string
	// role is the ClusterRole that the command needs.
	role string
}

func (p *plugin) machines(role string) (machines, error) {
	c, err := p.connect(p.config)
	if err != nil || p.allNamespaces {
		return machines{Client: c, role: role}, err
	}
	namespace, _, err := p.config.Namespace()
	return machines{Client: c, namespace: namespace, role: role}, err
}

func (m machines) get(ctx context.Context, namespace, name string) (*v1beta1.ScheduledMachine, error) {
	sm := &v1beta1.ScheduledMachine{}
	err := m.Get(ctx, client.ObjectKey{Namespace: namespace, Name: machineName(name)}, sm)
	if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("there is no ScheduledMachine %s in namespace %s", name, namespace)
	}
	return sm, m.explain(err)
}

// list reads the ScheduledMachines of the namespace. It is an error if a selector matches none.
func (m machines) list(ctx context.Context, selector string) ([]v1beta1.ScheduledMachine, error) {
	matching, err := labels.Parse(selector)
	if err != nil {
		return nil, fmt.Errorf("selector %q: %w", selector, err)
	}
	var found v1beta1.ScheduledMachineList
	err = m.List(ctx, &found, client.InNamespace(m.namespace), client.MatchingLabelsSelector{Selector: matching})
	switch {
	case err != nil:
		return nil, m.explain(err)
	case len(found.Items) == 0 && selector != "":
		return nil, fmt.Errorf("no ScheduledMachine in %s matches the selector %s", m.place(), selector)
	}
	return found.Items, nil
}

// writeEmpty writes what a table shows if there are no machines.
func (m machines) writeEmpty(to io.Writer) error {
	fmt.Fprintf(to, "There is no ScheduledMachine in %s.\n", m.place())
	if m.namespace != "" {
		fmt.Fprintln(to, "Use -n for another namespace or -A for all.")
	}
	return nil
}

func (m machines) place() string {
	if m.namespace == "" {
		return "any namespace"
	}
	return "namespace " + m.namespace
}

// explain adds what the user can do to an error of the API server.
func (m machines) explain(err error) error {
	switch {
	case meta.IsNoMatchError(err):
		return errors.New("this cluster does not serve ScheduledMachines; choose the management cluster with --context or --kubeconfig")
	case apierrors.IsForbidden(err) && m.namespace == "":
		return fmt.Errorf("%w; choose a namespace with -n instead of -A, or have the ClusterRole %s bound for all namespaces", err, m.role)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%w; you need the ClusterRole %s in that namespace", err, m.role)
	}
	return err
}
