package check

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMissingInstaller_IsNamedUnlessAnAgentHasReported(t *testing.T) {
	const (
		out     = "spec: {killIfCommands: [idea]}"
		lent    = out + ", status: {nodeRef: {name: ws}, conditions: [{type: AgentReady, reason: "
		waiting = lent + "Installing}]}"
		armed   = lent + "Armed}]}"
	)
	for name, tt := range map[string]struct {
		machines []string
		want     Level
	}{
		"before the first machine":       {nil, Warning},
		"outside the schedule":           {[]string{out}, Warning},
		"nothing has reported":           {[]string{waiting}, Error},
		"between two attempts":           {[]string{out + ", status: {replacement: {reason: AgentNotArmed}}"}, Error},
		"the shell tool has reported":    {[]string{armed}, ""},
		"it has reported on one of two":  {[]string{armed, waiting}, Error},
		"the other machine is a server":  {[]string{armed, "spec: {hostPriority: Normal}"}, ""},
		"the other machine is opted out": {[]string{armed, "metadata: {annotations: {5spot.finos.org/agent-check: 'off'}}, " + waiting}, ""},
	} {
		var machines []*machine
		for _, text := range tt.machines {
			machines = append(machines, new(fromYAML[machine](t, text)))
		}
		var report Report
		report.add("children", missingInstaller(machines)...)
		require.Equal(t, tt.want, report.Level, name)
	}
}
