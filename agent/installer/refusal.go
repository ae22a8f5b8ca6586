package installer

import (
	"fmt"
	"strings"
)

// Refusal is an error that a person has to resolve. Its text names the remedy, and is also created
// as an event on the Node.
type Refusal struct {
	// Reason of the event.
	Reason string
	text   string
}

func (r *Refusal) Error() string { return r.text }

// Reasons of the events.
const (
	ReasonHostUnsuitable = "ReclaimAgentHostUnsuitable"
	ReasonOtherMachine   = "ReclaimAgentOtherMachine"
	ReasonForeignFile    = "ReclaimAgentForeignFile"
	ReasonUnitMasked     = "ReclaimAgentUnitMasked"
	ReasonConfigRefused  = "ReclaimAgentConfigRefused"
)

// optOut is the remedy that always works.
const optOut = "stop lending the host (set spec.enabled to false in its ScheduledMachine)"

// maxTextBytes limits the text of a Refusal, which may quote a tenant's configuration.
const maxTextBytes = 1024

// short cuts the middle out of a long text. The cause is at its beginning and the remedy at its
// end.
func short(text string) string {
	if len(text) <= maxTextBytes {
		return text
	}
	const half = maxTextBytes / 2
	return strings.ToValidUTF8(text[:half], "") + " … " + strings.ToValidUTF8(text[len(text)-half:], "")
}

func refuse(reason, format string, args ...any) *Refusal {
	return &Refusal{Reason: reason, text: short(fmt.Sprintf(format, args...))}
}
