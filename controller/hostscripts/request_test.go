package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// requestFor returns the beginning of the command by which the guard requests a reclaim.
func requestFor(reason string) string {
	return "annotate --overwrite node ws-1 " + reclaim.AnnotationRequested + "=true " +
		reclaim.AnnotationReason + "=" + reason + " " + reclaim.AnnotationRequestedAt + "="
}

// giveBack ends the loan for the owner. Each pause moves on to the next answer of the API server.
func (h *host) giveBack(t *testing.T, answers ...string) {
	t.Helper()
	h.answer(t, answers...)
	h.callGuard(t, `give_back "of a test" "process-match: java"`)
}

func TestGiveBack_KillsPodsBeforeItAsksTheAPIServer(t *testing.T) {
	t.Parallel()
	h := newUnarmedHost(t, os.Getenv("PATH"))
	h.program(t, "curl", "cp "+podsKill+" at-request; echo '"+notFound+"'")
	h.callGuard(t, `give_back "of a test" "process-match: java"`)
	require.Equal(t, "1\n", h.read(t, "at-request"))
	require.Contains(t, h.read(t, "calls"), "systemctl stop k0sworker")
}

func TestGiveBack_RequestsOnlyForItsOwnNodeWithoutRequest(t *testing.T) {
	t.Parallel()
	requested := func(value string) string {
		return strings.Replace(present, `"uid"`, `"annotations":{"`+reclaim.AnnotationRequested+`":"`+value+`"},"uid"`, 1)
	}
	for name, test := range map[string]struct {
		answers  []string
		requests int
	}{
		"no request":                  {[]string{present, present}, 1},
		"a request":                   {[]string{requested("true"), present}, 0},
		"a withdrawn request":         {[]string{requested("false"), present}, 1},
		"after an outage":             {[]string{"", forbidden, present, present}, 1},
		"a request during the outage": {[]string{"", requested("true"), present}, 0},
		"a deleted Node":              {[]string{notFound, present}, 0},
		"the Node of another host":    {[]string{replaced, present}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newUnarmedHost(t, os.Getenv("PATH"))
			h.write(t, "var/lib/5spot-host/node", "a\n")
			h.giveBack(t, test.answers...)
			require.Equal(t, test.requests, strings.Count(h.read(t, "calls"), requestFor("process-match: java")))
		})
	}
}

// Otherwise it could overwrite a request that the agent stores between the read and the write.
func TestGiveBack_WritesOnlyTheVersionThatItHasRead(t *testing.T) {
	t.Parallel()
	h := newUnarmedHost(t, os.Getenv("PATH"))
	h.giveBack(t, strings.Replace(present, `}}`, `,"resourceVersion":"41"},"status":{"resourceVersion":"7"}}`, 1))
	require.Contains(t, h.read(t, "calls"), " --resource-version=41\n")
}

func TestGiveBack_LimitsTheRequestTo20Seconds(t *testing.T) {
	t.Parallel()
	h := newUnarmedHost(t, os.Getenv("PATH"))
	h.callGuard(t, `limit() { echo "limit $*" >>"$root/calls"; }; give_back "of a test" reason`)
	require.Regexp(t, `(?m)^limit 20 sh .*/guard.sh request `, h.read(t, "calls"))
}

func TestGiveBack_DoesNothingWhileTheLoanEnds(t *testing.T) {
	t.Parallel()
	h := newUnarmedHost(t, os.Getenv("PATH"))
	h.touch(t, leavingPath)
	h.giveBack(t, present)
	require.NotContains(t, h.read(t, "calls"), "annotate")
}

func TestGuard_RequestsReclaimForAgentThatCannot(t *testing.T) {
	t.Parallel()
	labelled := nodeWith(agentLabel, "2.0.0", "")
	for name, test := range map[string]struct{ agent, entry string }{
		"deleted":                  {"", "java"},
		"failed with a newer list": {`echo 'match: PID 7 "secret" by match_argv_substrings "my ide"'; [ $1 = uninstall ] || exit 3`, "my ide"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := withLostAgent(t, os.Getenv("PATH"), Join{})
			if test.agent != "" {
				h.program(t, "5spot-reclaim-agent", test.agent)
			}
			h.logged(t, "k0s", `[ "$1" = kubectl ] && exit`+"\n"+reset)
			h.guard(t, "watch", labelled, labelled, labelled)
			beforeReset, _, found := strings.Cut(h.read(t, "calls"), "k0s reset")
			require.True(t, found)
			require.Contains(t, beforeReset, requestFor(reclaim.ProcessMatch(test.entry)))
		})
	}
}
