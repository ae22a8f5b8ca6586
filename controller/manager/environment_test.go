package manager

import (
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
)

func TestFromEnvironment_CommandLineTakesPrecedence(t *testing.T) {
	for name, tt := range map[string]struct {
		variable, value string
		args            []string
		want            time.Duration
		says            string
	}{
		"neither":      {want: time.Second},
		"variable":     {variable: "FIVESPOT_POD_KILL_WAIT", value: "3s", want: 3 * time.Second},
		"both":         {variable: "FIVESPOT_POD_KILL_WAIT", value: "3s", args: []string{"--pod-kill-wait=2s"}, want: 2 * time.Second},
		"garbage":      {variable: "FIVESPOT_POD_KILL_WAIT", value: "soon", says: `FIVESPOT_POD_KILL_WAIT="soon"`},
		"another name": {variable: "POD_KILL_WAIT", value: "3s", want: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
			wait := flags.Duration("pod-kill-wait", time.Second, "")
			require.NoError(t, flags.Parse(tt.args))
			err := fromEnvironment(flags, func(name string) (string, bool) { return tt.value, name == tt.variable })
			if tt.says != "" {
				require.ErrorContains(t, err, tt.says)
				return
			}
			require.NoError(t, err)
			require.Equal(t, tt.want, *wait)
		})
	}
}

func TestFromEnvironment_NamespaceOfEarlierDeploymentsIsThatOfTheLease(t *testing.T) {
	for name, tt := range map[string]struct{ leaseVariable, arg, watched, lease string }{
		"alone":                {lease: "a"},
		"equal to the Lease's": {leaseVariable: "a", lease: "a"},
		"another one":          {leaseVariable: "b", watched: "a", lease: "b"},
		"another one by flag":  {arg: "--leader-election-namespace=b", watched: "a", lease: "b"},
		"the flag restricts":   {arg: "--namespace=a", watched: "a", lease: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			flags := Command().Flags()
			require.NoError(t, flags.Parse([]string{tt.arg}))
			env := map[string]string{"FIVESPOT_NAMESPACE": "a", "FIVESPOT_LEADER_ELECTION_NAMESPACE": tt.leaseVariable}
			require.NoError(t, fromEnvironment(flags, func(name string) (string, bool) { return env[name], env[name] != "" }))
			require.Equal(t, tt.watched, flags.Lookup("namespace").Value.String())
			require.Equal(t, tt.lease, flags.Lookup("leader-election-namespace").Value.String())
		})
	}
}
