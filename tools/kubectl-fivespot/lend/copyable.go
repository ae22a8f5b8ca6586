package lend

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// copyable returns why a number of hosts cannot have the spec of the model.
func (m Model) copyable(hosts int) error {
	if m.Field("infrastructureSpec.kind") != "RemoteMachine" || m.Field("infrastructureSpec.spec.pool") != "" {
		return fmt.Errorf("%s does not use a RemoteMachine with a fixed address; choose another template with --like", m.GetName())
	}
	if own := strings.TrimSuffix(m.Field(address), "."); own != "" && regexp.MustCompile(`\b`+regexp.QuoteMeta(own)+`\b`).MatchString(m.bootstrap()) {
		return fmt.Errorf("%s has its address %s in spec.bootstrapSpec, too; use --like with a manifest that omits it", m.GetName(), own)
	}
	if flag := m.flagOfOneHost(); flag != "" && (hosts > 1 || m.stored()) {
		return fmt.Errorf("%s has %s in spec.bootstrapSpec, which is specific to one host; use --like with a manifest that omits it", m.GetName(), flag)
	}
	return nil
}

// Warnings returns what is probably a mistake in a model for a number of hosts.
func (m Model) Warnings(hosts int) (warnings []string) {
	if flag := m.flagOfOneHost(); flag != "" && m.copyable(hosts) == nil { // the manifest may be written for the new host
		warnings = append(warnings, "Warning: "+flag+" in spec.bootstrapSpec is copied unchanged.")
	}
	if m.Field("wakeOnLAN.macAddress") != "" {
		warnings = append(warnings, "Note: spec.wakeOnLAN is not copied; set it with --mac-address and --wake-address, or with those inventory columns.")
	}
	if days, _, _ := unstructured.NestedStringSlice(m.Object, inSpec("schedule.except")...); len(days) > 0 && m.stored() {
		warnings = append(warnings, "Note: spec.schedule.except is copied, with any days that the owner of "+m.GetName()+" has added.")
	}
	for _, entry := range m.programs() {
		if doubt := reclaim.Doubt(entry); doubt != "" && reclaim.CheckEntry(entry) == nil {
			warnings = append(warnings, "Warning: the program "+doubt)
		}
	}
	return warnings
}

// checkPrograms returns an error for each entry of spec.killIfCommands that cannot match.
func (m Model) checkPrograms() error {
	var errs []error
	for _, entry := range m.programs() {
		if err := reclaim.CheckEntry(entry); err != nil {
			errs = append(errs, fmt.Errorf("the program %w", err))
		}
	}
	return errors.Join(errs...)
}

func (m Model) programs() []string {
	entries, _, _ := unstructured.NestedStringSlice(m.Object, inSpec("killIfCommands")...)
	return entries
}

// flagOfOneHost returns a flag of the kubelet that identifies a host, or "". It skips values that the
// host's shell computes, and the addresses that only choose IPv4 or IPv6.
func (m Model) flagOfOneHost() string {
	flags := regexp.MustCompile(`(--(?:node-ip|hostname-override|provider-id)[= ]["']?([\w.:,/-]+))(?:[\s"'\]\\]|$)`)
	for _, found := range flags.FindAllStringSubmatch(m.bootstrap(), -1) {
		if found[2] != "0.0.0.0" && found[2] != "::" {
			return found[1]
		}
	}
	return ""
}

func (m Model) bootstrap() string {
	spec, _, _ := unstructured.NestedFieldNoCopy(m.Object, inSpec("bootstrapSpec.spec")...)
	return fmt.Sprint(spec)
}
