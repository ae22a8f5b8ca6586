package main

import (
	"flag"
	"io"
	"strconv"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	"k8s.io/klog/v2/textlogger"
)

// addGlobalFlags adds kubectl's own flags for the cluster, user, namespace, output and log.
func (p *plugin) addGlobalFlags(flags *pflag.FlagSet) {
	files, overrides := clientcmd.NewDefaultClientConfigLoadingRules(), &clientcmd.ConfigOverrides{}
	names := clientcmd.RecommendedConfigOverrideFlags("")
	names.ClusterOverrideFlags.APIServer.ShortName = "s"
	names.ContextOverrideFlags.Namespace.Description = "Namespace of the ScheduledMachines"
	names.Timeout.Description = "Timeout of each request, for example 30s. 0 means one minute"
	clientcmd.BindOverrideFlags(overrides, flags, names)
	flags.StringVar(&files.ExplicitPath, clientcmd.RecommendedConfigPathFlag, "", "Path to the kubeconfig file of the management cluster")
	flags.StringVarP(&p.output, "output", "o", "table", "Output format: table, wide, json or yaml")
	flags.IntVarP(&p.verbosity, "v", "v", 0, "Log verbosity, as in kubectl: 6 logs each request, and 8 adds the bodies, including Secrets")
	p.config = clientcmd.NewNonInteractiveDeferredLoadingClientConfig(files, overrides)
}

// enableLog turns on the log of client-go, which main discards.
func enableLog(to io.Writer, verbosity int) error {
	if verbosity <= 0 {
		return nil
	}
	klog.SetLogger(textlogger.NewLogger(textlogger.NewConfig(textlogger.Verbosity(verbosity), textlogger.Output(to))))
	var settings flag.FlagSet // klog has no other way to set its global verbosity
	klog.InitFlags(&settings)
	return settings.Set("v", strconv.Itoa(verbosity))
}
