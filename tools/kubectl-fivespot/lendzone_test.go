package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLend_InUTCNeedsAZoneForAMachineWithAnOwner(t *testing.T) {
	t.Setenv("TZ", "Etc/UTC")
	template := func(metadata, spec string) string {
		return "--like=" + file(t, "apiVersion: 5spot.finos.org/v1beta1\nkind: ScheduledMachine\n"+
			"metadata: {"+metadata+"}\nspec: {infrastructureSpec: {kind: RemoteMachine}, "+spec+"}\n")
	}
	const hours, zones = "schedule: {cron: '* 1 * * *'}", "name,address,timezone\nws-2,ws-2.test,Asia/Tokyo\n"
	for name, tt := range map[string]struct{ inventory, flag, refused string }{
		"a trial":                   {twoHosts, "--for=1h", "ws-2"},
		"the flag":                  {twoHosts, "--timezone=UTC", ""},
		"the inventory":             {zones, "--for=1h", ""},
		"a row without a zone":      {zones + "ws-3,ws-3.test,\n", "--for=1h", "ws-3 could"},
		"a template without a zone": {twoHosts, template("", hours), "ws-2"},
		"a machine without a zone":  {twoHosts, template("resourceVersion: '7'", hours), "ws-2"},
		"a template with a zone":    {twoHosts, template("", "schedule: {cron: '* 1 * * *', timezone: UTC}"), ""},
		"a reference":               {twoHosts, template("", "schedule: {name: nights}"), ""},
		"a server":                  {twoHosts, template("", "hostPriority: Normal, "+hours), ""},
	} {
		manifest, notes := dryRun(t, tt.inventory, "--ssh-secret=k", tt.flag)
		require.Equal(t, tt.refused != "", manifest == "", "%s: %s", name, notes)
		if tt.refused != "" {
			require.Regexp(t, "(?m)^"+tt.refused+".*give --timezone", notes, name)
		}
	}
}

func TestLend_PrintsTheZoneOfANewMachineAndHowATrialGetsHours(t *testing.T) {
	t.Setenv("TZ", "UTC")
	api := newAPI()
	first := "lend ws-1 --address=ws-1.test --programs=comm:idea --cluster-name=child --k0s-version=1.34.1 --ssh-key=" + keyFile(t)
	_, err := run(t, api, strings.Fields(first+" --for=1h")...)
	require.ErrorContains(t, err, "give --timezone")
	for _, tt := range []struct{ command, says string }{
		{first + " --for=1h --timezone=Asia/Tokyo", `(?s)created.*Time zone: Asia/Tokyo`},
		{"lend ws-2 --address=ws-2.test --like=ws-1 --for=1h", `(?s)created.*Time zone: Asia/Tokyo.\sThe\stable\shas\sthis\scomputer`},
		{first + " --for=1h", `opened[^\n]*\n$`},
		{first, `unchanged.*give --for, or add spec.schedule.windows`},
	} {
		out, err := run(t, api, strings.Fields(tt.command)...)
		require.NoError(t, err, tt.command)
		require.Regexp(t, tt.says, out)
	}
}

func TestLend_InUTCNeedsNoZoneForAnExistingMachineBesideANewOne(t *testing.T) {
	api := withModel(t)
	t.Setenv("TZ", "UTC")
	hosts := file(t, "name,address,timezone\nws-1,ws-1.test:2222,\nws-2,ws-2.test,Asia/Tokyo\n")
	out, err := run(t, api, strings.Fields("lend --programs=comm:idea --cluster-name=child --k0s-version=1.34.1 --ssh-secret=ws-1-ssh --from="+hosts)...)
	require.NoError(t, err)
	require.Regexp(t, `ws-2 +created`, out)
	require.Equal(t, "Europe/Zurich", stored(t, api, "ws-1").Spec.Schedule.Timezone)
}
