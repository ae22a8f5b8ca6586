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

// Identify is Check for a host that may be about to get a join token. The same connection also sets
// Verdict.Proven and Verdict.Unverified.
func (h Hosts) Identify(ctx context.Context, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, node *childcluster.Node, now time.Time) (Verdict, error) {
	var proven Record
	var unverified string
	if h.Probe != nil && h.ReadKey != nil {
		h.Probe = func(ctx context.Context, address string) (answers bool) {
			proven.Address = canonical(address)
			recorded, valid := RecordFor(sm, proven.Address)
			if proven.Key, answers = h.ReadKey(ctx, address, recorded.Type); answers {
				unverified = describeUnverified(sm, recorded, valid, proven)
			}
			return answers
		}
	}
	verdict, err := h.Check(ctx, sm, machine, node, now)
	verdict.Proven, verdict.Unverified = proven, unverified
	return verdict, err
}

// describeUnverified returns Verdict.Unverified for a host that answers.
func describeUnverified(sm *v1beta1.ScheduledMachine, recorded Record, valid bool, proven Record) string {
	const manual = "See docs/on-call.md#hostkeymismatch"
	expected := "the recorded key is " + Record{Key: recorded.Key}.String()
	switch {
	case !valid:
		expected = "the annotation " + v1beta1.HostKeyAnnotation + " is neither a public key nor ADDRESS TYPE FINGERPRINT"
	case cmp.Or(recorded.Key, proven.Key) == proven.Key:
		return ""
	}
	if proven.Key == (Key{}) {
		return fmt.Sprintf("Host %s answers over SSH but proves no host key, and %s. Check its SSH server. %s", proven.Address, expected, manual)
	}
	return fmt.Sprintf("Host %s has the SSH host key %s %s, but %s. Another computer may have its address, so it gets no join token. "+
		"If the host was reinstalled, check the new fingerprint at its console, and accept it: "+
		"kubectl -n %s annotate --overwrite sm %s '%s=%s' --field-manager=5spot. If its manifest in Git has this annotation, change it there. %s",
		proven.Address, proven.Type, proven.Fingerprint, expected, sm.Namespace, sm.Name, v1beta1.HostKeyAnnotation, proven, manual)
}
