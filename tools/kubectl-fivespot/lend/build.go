package lend

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// Paths below spec.
const (
	openUntil = "schedule.openUntil"
	address   = "infrastructureSpec.spec.address"
	port      = "infrastructureSpec.spec.port"
	sshUser   = "infrastructureSpec.spec.user"
	fileList  = "bootstrapSpec.spec.files"
	keySecret = "infrastructureSpec.spec.sshKeyRef.name"
)

// Machine is the objects of one workstation.
type Machine struct {
	Model
	// Secret is nil if the machine uses an existing one.
	Secret *unstructured.Unstructured
	// Exists is set by Validate.
	Exists bool
	// HasDefaultZone is true if neither the model nor the host has named the time zone.
	HasDefaultZone bool
	// host has what the flags or the inventory say about this machine, without defaults.
	host inventory.Host
}

// Objects returns the objects in the order in which they are created.
func (m *Machine) Objects() []*unstructured.Unstructured {
	if m.Secret == nil {
		return []*unstructured.Unstructured{m.Unstructured}
	}
	return []*unstructured.Unstructured{m.Secret, m.Unstructured}
}

// Build returns the objects of hosts. until, unless zero, is the time up to which their schedules
// are open in any case. localZone is the user's time zone.
func (m Model) Build(hosts []inventory.Host, namespace, localZone string, until time.Time) ([]*Machine, error) {
	if err := cmp.Or(m.copyable(len(hosts)), m.checkPrograms()); err != nil {
		return nil, err
	}
	var machines []*Machine
	var errs []error
	names, endpoints, cards := map[string]bool{}, map[string]string{}, map[string]string{}
	keys := map[string]func() ([]byte, error){} // a pipe can be read only once
	for _, host := range hosts {
		if keys[host.KeyFile] == nil {
			keys[host.KeyFile] = sync.OnceValues(func() ([]byte, error) { return inventory.ReadKey(host.KeyFile) })
		}
		machine, err := m.build(host, keys[host.KeyFile], namespace, localZone, until)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s%w", host.Origin, err))
		case names[host.Name]:
			errs = append(errs, fmt.Errorf("%s%s is listed twice; remove one row, or rename it if it is another host", host.Origin, host.Name))
		case endpoints[machine.endpoint()] != "":
			errs = append(errs, fmt.Errorf("%s%w", host.Origin, machine.sameAddress(endpoints[machine.endpoint()])))
		case host.Wake != nil && cards[host.Wake.MACAddress] != "":
			errs = append(errs, fmt.Errorf("%s%s has the same %s as %s, and would wake that host; correct one of them",
				host.Origin, host.Name, inventory.MAC, cards[host.Wake.MACAddress]))
		default:
			names[host.Name], endpoints[machine.endpoint()] = true, host.Name
			cards[machine.Field("wakeOnLAN.macAddress")] = host.Name
			machines = append(machines, machine)
		}
	}
	return machines, errors.Join(errs...)
}

// build copies no labels and annotations. GitOps tools delete unknown objects that have theirs, and
// the annotation with the SSH host key belongs to one host.
func (m Model) build(host inventory.Host, readKey func() ([]byte, error), namespace, localZone string, until time.Time) (*Machine, error) {
	machine := &Machine{Model: Model{newObject(m.GetAPIVersion(), kind, namespace, host.Name)}, host: host}
	machine.Object["spec"] = m.DeepCopy().Object["spec"]
	machine.remove(openUntil, "wakeOnLAN", "infrastructureSpec.spec.providerID")
	if len(host.Labels) > 0 {
		machine.SetLabels(host.Labels)
	}
	if host.KeyFile != "" {
		key, err := readKey()
		if err != nil {
			return nil, err
		}
		host.KeySecret = host.Name + "-ssh"
		machine.Secret = newObject("v1", "Secret", namespace, host.KeySecret)
		machine.Secret.SetLabels(map[string]string{"clusterctl.cluster.x-k8s.io/move": ""})
		machine.Secret.Object["data"] = map[string]any{"value": base64.StdEncoding.EncodeToString(key)}
	}
	if host.Timezone == "" && m.NeedsZone() {
		host.Timezone, machine.HasDefaultZone = m.DefaultZone(localZone), true
	}
	fields := hostFields(host)
	fields[address], fields[port] = host.Address, int64(host.Port)
	if !until.IsZero() {
		fields[openUntil] = until.UTC().Format(time.RFC3339)
	}
	return machine, errors.Join(m.checkLogin(host), machine.Set(fields))
}

// hostFields returns the fields below spec that a host sets, except its address and port.
func hostFields(host inventory.Host) map[string]any {
	fields := map[string]any{keySecret: host.KeySecret, sshUser: host.User, "schedule.timezone": host.Timezone}
	if host.User != "" && host.User != "root" {
		fields["infrastructureSpec.spec.useSudo"] = true
	}
	if wake := host.Wake; wake != nil {
		fields["wakeOnLAN.macAddress"], fields["wakeOnLAN.address"], fields["wakeOnLAN.port"] = wake.MACAddress, wake.Address, int64(wake.Port)
	}
	return fields
}

// checkLogin returns why k0smotron cannot log in. With a provisionJob it needs no key, but writes
// USER@ADDRESS into a shell script without quotes.
func (m Model) checkLogin(host inventory.Host) error {
	_, job, _ := unstructured.NestedMap(m.Object, inSpec("infrastructureSpec.spec.provisionJob")...)
	switch login := strings.TrimPrefix(host.User+"@"+host.Address, "@"); {
	case !job && host.KeySecret+m.Field(keySecret) == "":
		return fmt.Errorf("%s has no SSH key; give --ssh-key FILE or --ssh-secret NAME", host.Name)
	case strings.ContainsAny(login, ";&|<>(){}`\""):
		return fmt.Errorf("%.80q contains shell syntax; give only a login and an address", login)
	case job && !regexp.MustCompile(`^[\pL\w.:][\pL\w.:@%+=,^/-]*$`).MatchString(login):
		return fmt.Errorf("%.80q would be part of the provisionJob's shell script; use letters, digits, '.', '_' and '-'", login)
	}
	return nil
}

func newObject(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiVersion, "kind": kind, "metadata": map[string]any{"namespace": namespace, "name": name},
	}}
}

func (m Model) endpoint() string {
	number, _, _ := unstructured.NestedInt64(m.Object, inSpec(port)...)
	return net.JoinHostPort(inventory.Canonical(m.Field(address)), fmt.Sprint(cmp.Or(number, 22)))
}

func (m Model) sameAddress(other string) error {
	return fmt.Errorf("%s has the same address as %s (%s); correct or remove one", m.GetName(), other, m.endpoint())
}
