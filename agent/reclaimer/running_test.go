package reclaimer

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

var (
	bothConfig  = config.Snapshot{Config: reclaim.Config{MatchCommands: []string{"java", "idea"}, PollIntervalMS: 250}, Present: true}
	javaRecord  = watch.Record{Config: javaConfig.Config}
	ideaRunning = watch.Record{Config: bothConfig.Config, Running: []watch.Running{{PID: 10, Entry: "idea"}, {PID: 11, Entry: "idea"}}}
)

func stateWith(c config.Snapshot, more string) string {
	return fmt.Sprintf(`{"state":"armed","mode":"proc-connector","configHash":%q,"version":"v1"%s,"slowRenewal":true}`, c.Config.Hash(), more)
}

func (a *agent) stateWithoutTime() string {
	return regexp.MustCompile(`,"renewedAt":"[^"]*"`).ReplaceAllString(a.annotation(reclaim.AnnotationAgentState), "")
}

func TestReclaimer_ReportsRunningProgramsOfANewEntry(t *testing.T) {
	a := armed(t)
	a.records <- javaRecord
	a.config <- bothConfig
	a.turn()
	require.Equal(t, &javaRecord, a.changedFrom())
	require.JSONEq(t, stateWith(javaConfig, ""), a.stateWithoutTime(), "not before it is known what runs")

	a.records <- ideaRunning
	want := stateWith(bothConfig, `,"alreadyRunning":["idea"]`)
	require.Eventually(t, func() bool { return a.stateWithoutTime() == want }, waitTimeout, time.Millisecond)
	a.turn()
	require.Empty(t, a.requests())
	require.Contains(t, a.status(), `already running, triggers a reclaim at its next start: ["idea"]`)
	require.Contains(t, a.logged(), "entries=[idea]")
	require.Equal(t, &ideaRunning, a.saved())

	a.records <- watch.Record{Config: bothConfig.Config}
	want = stateWith(bothConfig, "")
	require.Eventually(t, func() bool { return a.stateWithoutTime() == want }, waitTimeout, time.Millisecond)
}

func TestReclaimer_ContinuesFromTheRecordAfterARestart(t *testing.T) {
	a := start(t, func(a *agent) { a.record = &ideaRunning })
	a.see(node.Present)
	a.await(Armed)
	require.Equal(t, &ideaRunning, a.changedFrom())
	require.Empty(t, a.annotation(reclaim.AnnotationAgentState))
	a.records <- ideaRunning
	require.Eventually(t, func() bool { return a.annotation(reclaim.AnnotationAgentState) != "" }, waitTimeout, time.Millisecond)
}

// After a reclaim, running programs match again.
func TestReclaimer_DeletesTheRecordAfterARequest(t *testing.T) {
	a := armed(t)
	a.records <- ideaRunning
	a.run("java")
	a.await(Requested)
	a.turn()
	require.Nil(t, a.saved())
	require.NotContains(t, a.annotation(reclaim.AnnotationAgentState), "alreadyRunning")
	a.edit(func(n *node.Node) { delete(n.Annotations, reclaim.AnnotationRequested) })
	a.see(node.Present)
	a.await(Armed)
	require.Nil(t, a.changedFrom())
}
