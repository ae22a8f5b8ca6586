package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// openLimit is the longest value of --for. A longer time belongs in the schedule.
const openLimit = 7 * 24 * time.Hour

// lendOptions are the flags of `lend`.
type lendOptions struct {
	from, like, cluster, k0sVersion, duration, dryRun string
	networking                                        string
	programs                                          []string
	sources                                           lend.Sources
	whileLocked                                       bool
	// host has the flags that are fields of an inventory.
	host map[string]*string
	// columns has the titles of an inventory's columns by field.
	columns map[string]string
}

func (p *plugin) lendCommand() *cobra.Command {
	o := &lendOptions{host: map[string]*string{}}
	command := &cobra.Command{
		Use:   "lend (NAME --address ADDRESS | --from FILE | NAME --for DURATION)",
		Short: "Lend a workstation, or all workstations in an inventory",
		Long: `Create a ScheduledMachine, and a Secret with the SSH key, for each workstation.
If any of them is invalid, nothing is created. Existing machines keep their spec.

A new machine needs --programs, or --like to copy the settings of a template.
Without a template, it is lent to the namespace's Cluster from 19:00 to 7:00 and
at weekends. With --for, it gets no weekly hours and is lent only for that long.
For an existing machine or a template, --for adds to the schedule.

With --lend-while-locked, a host joins while its screen is locked, even if a
listed program is running. Unlocking the screen then reclaims the machine, so
the flag also sets returnAfter: 1h. A template that sets returnAfter, or an
afterReclaim other than Return, keeps its own setting.

An inventory is a CSV file with the columns name and address, and optionally
port, ssh-user, ssh-key, ssh-secret, timezone, labels, mac-address and
wake-address.`,
		Example: `  kubectl fivespot lend ws-1 --address ws-1.example.org --ssh-key key \
    --programs comm:idea,comm:fsnotifier --timezone ZONE --for 1h
  kubectl fivespot lend --from hosts.csv --like ws-1 --dry-run=client -o yaml`,
		ValidArgsFunction: completeWith(p.machineNames),
		RunE:              func(cmd *cobra.Command, names []string) error { return p.lend(cmd, o, names) },
	}
	o.addFlags(command)
	cobra.CheckErr(command.RegisterFlagCompletionFunc("like", completeWith(p.machineNames)))
	return command
}

func (o *lendOptions) addFlags(command *cobra.Command) {
	flags := command.Flags()
	for field, usage := range map[string]string{
		inventory.Address:   "IP address or DNS name of the host, or USER@HOST:PORT",
		inventory.Port:      "Port of the SSH server",
		inventory.User:      "SSH user. A user other than root needs passwordless sudo",
		inventory.KeyFile:   "Path to the private key, which is stored in the Secret NAME-ssh",
		inventory.KeySecret: "Existing Secret with the private key",
		inventory.Timezone:  "Time zone of the schedule (default: the template's, or yours unless that is UTC)",
		inventory.Labels:    "Labels, for example floor=2,team=a",

		inventory.MAC:         "MAC address of the wired network card, for Wake-on-LAN",
		inventory.WakeAddress: "Subnet or broadcast address to send Wake-on-LAN packets to",
	} {
		o.host[field] = flags.String(field, "", usage)
	}
	flags.StringVar(&o.from, "from", "", "Path to a CSV inventory, or - for standard input")
	flags.StringToStringVar(&o.columns, "column", nil, "Map a field to a column of the inventory, for example name=Asset. Use port= to read no column for a field")
	flags.StringVar(&o.like, "like", "", "Template to copy: the name of a ScheduledMachine, or the path to a manifest")
	flags.StringVar(&o.cluster, "cluster-name", "", "Child cluster, if the namespace has several")
	flags.StringVar(&o.k0sVersion, "k0s-version", "", "Version of k0s (default: the template's or the cluster's)")
	flags.BoolVar(&o.sources.Preinstalled, "k0s-preinstalled", false, "Use the host's /usr/local/bin/k0s instead of downloading k0s")
	flags.StringVar(&o.sources.URL, "k0s-url", "", "Download the k0s binary from this URL")
	flags.StringVar(&o.sources.Bundle, "image-bundle", "", "Path to an image archive on the host")
	flags.StringVar(&o.sources.Mirror, "registry-mirror", "", "URL of a mirror for all registries")
	flags.StringArrayVar(&o.programs, "programs", nil, "Programs that reclaim the machine (spec.killIfCommands), for example comm:idea,comm:fsnotifier. An entry with comm: matches only the command name")
	flags.BoolVar(&o.whileLocked, "lend-while-locked", false, "Lend while the screen is locked, and set returnAfter: 1h")
	flags.StringVar(&o.networking, "host-networking", "", "IP address of the Node: Shared with the host, or Dedicated")
	flags.StringVar(&o.duration, "for", "", "Open the schedule now for this long, for example 1h")
	flags.StringVar(&o.dryRun, "dry-run", "none", "Create nothing: client only builds the objects, and server also has the API server validate them. "+
		"To work without a cluster, add --cluster-name and --k0s-version")
	flags.Lookup("dry-run").NoOptDefVal = "client"
}

func (o *lendOptions) check(names []string) error {
	o.dryRun = strings.ToLower(o.dryRun)
	for field := range o.columns {
		if o.from == "" || o.host[field] == nil && field != inventory.Name {
			return fmt.Errorf("--column %s: the flag requires --from, and takes FIELD=TITLE with one of these fields: name, %s", field, strings.Join(slices.Sorted(maps.Keys(o.host)), ", "))
		}
	}
	mode := slices.IndexFunc(names, func(name string) bool { return name == "client" || name == "server" })
	tooManyNames := len(names) > 1 || o.from != ""
	switch {
	case o.dryRun == "client" && mode >= 0 && tooManyNames:
		return fmt.Errorf("--dry-run %s: write --dry-run=%[1]s", names[mode])
	case !slices.Contains([]string{"none", "client", "server"}, o.dryRun):
		return fmt.Errorf("--dry-run=%s: choose none, client or server", o.dryRun)
	}
	return o.checkNames(names)
}

func (o *lendOptions) checkNames(names []string) error {
	switch {
	case len(names) > 1:
		return fmt.Errorf("unexpected second name %q; write lists without spaces, as in --programs comm:idea,comm:code, and lend several hosts with --from", names[1])
	case o.from != "" && (len(names) > 0 || *o.host[inventory.Address] != ""):
		return errors.New("--from cannot be combined with a name or --address; add the host to the inventory")
	case o.from == "" && len(names) != 1:
		return errors.New("give one name with --address, or an inventory with --from")
	case o.from == "" && *o.host[inventory.Address] == "" && !o.onlyOpens():
		return errors.New("give --from for an inventory, --address for a new machine, or only --for for an existing one")
	}
	return nil
}

// mistakenFlag returns an error if a flag of kubectl was meant for the machine.
func (p *plugin) mistakenFlag(cmd *cobra.Command) error {
	config, _ := p.config.RawConfig() // connect reports its errors
	if name := cmd.Flag("user").Value.String(); name != "" && config.AuthInfos[name] == nil {
		return fmt.Errorf("--user %s is not in your kubeconfig; for the login on the host, use --ssh-user", name)
	}
	if name := cmd.Flag("cluster").Value.String(); name != "" && config.Clusters[name] == nil {
		return fmt.Errorf("--cluster %s is not in your kubeconfig; for the child cluster, use --cluster-name", name)
	}
	return nil
}

// onlyOpens reports whether --for is given, and nothing that describes a new machine.
func (o *lendOptions) onlyOpens() bool {
	for _, value := range o.host {
		if *value != "" {
			return false
		}
	}
	return o.duration != "" && o.from+o.like+o.cluster+o.k0sVersion+o.networking == "" && o.programs == nil && o.sources == lend.Sources{} && !o.whileLocked
}

// until returns the end of --for, or zero.
func (o *lendOptions) until(now time.Time) (time.Time, error) {
	if o.duration == "" {
		return time.Time{}, nil
	}
	text := strings.NewReplacer(" ", "", ",", ".", "minutes", "m", "minute", "m", "min", "m", "hours", "h", "hour", "h", "days", "d", "day", "d").
		Replace(strings.ToLower(inventory.Clean(o.duration)))
	inHours := regexp.MustCompile(`^\d+(\.\d+)?d`).ReplaceAllStringFunc(text, func(days string) string {
		number, _ := strconv.ParseFloat(strings.TrimSuffix(days, "d"), 64) // infinite after an error
		return fmt.Sprintf("%fh", 24*number)
	})
	duration, _ := time.ParseDuration(inHours) // 0 after an error
	if duration < time.Minute || duration > openLimit {
		return time.Time{}, fmt.Errorf("--for %s: give a duration from 1m to 7d, for example 1h", o.duration)
	}
	return now.Add(duration), nil
}

// hosts returns the host of the command line, or those of the inventory.
func (o *lendOptions) hosts(cmd *cobra.Command, names []string) (inventory.Inventory, error) {
	fields := map[string]string{}
	for field, value := range o.host {
		fields[field] = *value
	}
	switch {
	case o.from != "" && fields[inventory.MAC] != "":
		return inventory.Inventory{}, errors.New("--mac-address applies to a single host; add a column mac-address to the inventory")
	case o.from == "" && fields[inventory.MAC] == "" && fields[inventory.WakeAddress] != "":
		return inventory.Inventory{}, errors.New("--wake-address requires --mac-address")
	}
	switch o.from {
	case "":
		fields[inventory.Name] = machineName(names[0])
		host, err := inventory.New(fields, nil)
		return inventory.Inventory{Hosts: []inventory.Host{host}}, err
	case "-":
		return inventory.Read(cmd.InOrStdin(), "stdin", fields, o.columns)
	}
	if _, err := os.Stat(o.from); err != nil {
		o.from = inventory.Clean(o.from)
	}
	file, err := os.Open(o.from)
	if err != nil {
		return inventory.Inventory{}, fmt.Errorf("--from: %w", err)
	}
	defer file.Close()
	return inventory.Read(file, o.from, fields, o.columns)
}
