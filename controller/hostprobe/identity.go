package hostprobe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Record is a value of HostKeyAnnotation. The zero value is no record.
type Record struct {
	// Address is canonical. It is empty for an operator's public key, which applies at every address.
	Address string
	Key
}

// String returns the form that the controller writes, or "" without a key.
func (r Record) String() string {
	if r.Key == (Key{}) {
		return ""
	}
	return strings.TrimSpace(r.Address + " " + r.Type + " " + r.Fingerprint)
}

var recordSyntax = regexp.MustCompile(`^\s*(?:([\w.:%\[\]-]+)\s+)?((?:ssh|ecdsa)-[a-z0-9-]+)\s+(SHA256:[A-Za-z0-9+/]{43})\s*$`)

// ParseRecord parses "[ADDRESS] TYPE FINGERPRINT", or a public key as in a .pub file or in the output
// of ssh-keyscan. ok is false for any other text that is not blank.
func ParseRecord(value string) (record Record, ok bool) {
	if parts := recordSyntax.FindStringSubmatch(value); parts != nil {
		return Record{canonical(parts[1]), Key{parts[2], parts[3]}}, true
	}
	if public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(value)); err == nil {
		return Record{Key: keyOf(public)}, true
	}
	return Record{}, strings.TrimSpace(value) == ""
}

// RecordFor returns the record of a ScheduledMachine if it applies at a canonical address. ok is false
// if the annotation is not valid.
func RecordFor(sm *v1beta1.ScheduledMachine, address string) (record Record, ok bool) {
	record, ok = ParseRecord(sm.Annotations[v1beta1.HostKeyAnnotation])
	if record.Address != "" && record.Address != address {
		return Record{}, true
	}
	return record, ok
}

// canonical is CanonicalAddress for a host with an optional port.
func canonical(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return CanonicalAddress(address, sshPort)
	}
	number, _ := strconv.Atoi(port)
	return CanonicalAddress(host, number)
}

// Identify is Check for a host that may be about to get a join token, or has just got one. The same
// connection also sets Verdict.Proven and Verdict.Unverified.
func (h Hosts) Identify(ctx context.Context, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, node *childcluster.Node, now time.Time) (Verdict, error) {
	return h.check(ctx, sm, Loan{Machine: machine, Node: node}, now, true)
}

// answer is the result of one probe.
type answer struct {
	// away is the address of a host that does not answer, or "".
	away string
	// proven has the key that the server has proved, if any.
	proven Record
	// objection is the sentence about a server that does not prove the recorded key, or "".
	objection string
}

// ask probes a host, and compares its key with the recorded one if readsKey is true.
func (h Hosts) ask(ctx context.Context, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, readsKey bool) (a answer, err error) {
	if readsKey && h.ChecksKeys() {
		h.Probe = func(ctx context.Context, address string) (answers bool) {
			a.proven.Address = canonical(address)
			recorded, valid := RecordFor(sm, a.proven.Address)
			if a.proven.Key, answers = h.ReadKey(ctx, address, recorded.Type); answers {
				a.objection = objectTo(a.proven, recorded, valid)
			}
			return answers
		}
	}
	a.away, err = h.Away(ctx, sm, machine)
	return a, err
}

// ChecksKeys reports whether host keys are read at all.
func (h Hosts) ChecksKeys() bool { return h.Probe != nil && h.ReadKey != nil }

// objectTo returns answer.objection for a server that answers.
func objectTo(proven, recorded Record, valid bool) string {
	expected := "the recorded key is " + Record{Key: recorded.Key}.String()
	switch {
	case !valid:
		expected = "the annotation " + v1beta1.HostKeyAnnotation + " is neither a public key nor ADDRESS TYPE FINGERPRINT"
	case cmp.Or(recorded.Key, proven.Key) == proven.Key:
		return ""
	}
	if proven.Key == (Key{}) {
		return fmt.Sprintf("Host %s answers over SSH but proves no host key, and %s", proven.Address, expected)
	}
	return fmt.Sprintf("Host %s has the SSH host key %s %s, but %s", proven.Address, proven.Type, proven.Fingerprint, expected)
}

// explain returns the objection with its consequence and remedy, or "" if there is no objection.
func (a answer) explain(sm *v1beta1.ScheduledMachine, consequence string) string {
	const manual = "See docs/on-call.md#hostkeymismatch"
	switch {
	case a.objection == "":
		return ""
	case a.proven.Key == Key{}:
		return a.objection + ". Check its SSH server. " + manual
	}
	return fmt.Sprintf("%s. Another computer may have its address, so %s. "+
		"If the host was reinstalled, check the new fingerprint at its console, and accept it: "+
		"kubectl -n %s annotate --overwrite sm %s '%s=%s' --field-manager=5spot. If its manifest in Git has this annotation, change it there. %s",
		a.objection, consequence, sm.Namespace, sm.Name, v1beta1.HostKeyAnnotation, a.proven, manual)
}
