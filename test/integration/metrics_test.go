package integration

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func requireMetrics(t *testing.T) {
	families := scrape(t, common.metrics)
	for _, name := range []string{
		"fivespot_reconciles_total", "fivespot_scheduledmachines", "fivespot_schedule_evaluations_total", "fivespot_drains_total",
		"fivespot_evictions_total", "fivespot_leader", "fivespot_child_clusters", "fivespot_requests_total",
	} {
		require.Contains(t, families, name)
	}
	require.InDelta(t, 1, families["fivespot_leader"].GetMetric()[0].GetGauge().GetValue(), 0)
	requireNoNamesInLabels(t, families)
	requireReconcileIDs(t, common.Log())
}

// scrape returns all metrics, and checks those of the controller with Prometheus' linter.
func scrape(t *testing.T, address string) map[string]*dto.MetricFamily {
	t.Helper()
	text := get("http://" + address + "/metrics")
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	require.NoError(t, err)
	var ours []*dto.MetricFamily
	for name, family := range families {
		if strings.HasPrefix(name, "fivespot_") {
			ours = append(ours, family)
		}
	}
	problems, err := promlint.NewWithMetricFamilies(ours).Lint()
	require.NoError(t, err)
	require.Empty(t, problems)
	return families
}

// requireNoNamesInLabels checks that no label, also of the libraries, contains a name that a tenant
// or node has chosen.
func requireNoNamesInLabels(t *testing.T, families map[string]*dto.MetricFamily) {
	t.Helper()
	for name, family := range families {
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				for _, theirs := range []string{"ws-1", "java", testenv.Namespace} {
					require.NotContains(t, label.GetValue(), theirs, "%s{%s}", name, label.GetName())
				}
			}
		}
	}
}

// requireReconcileIDs checks that every log line of a reconcile has its ID.
func requireReconcileIDs(t *testing.T, log string) {
	t.Helper()
	for line := range strings.Lines(log[:strings.LastIndexByte(log, '\n')]) { // the last line may be incomplete
		var entry struct{ Controller, Name, ReconcileID string }
		require.NoError(t, json.Unmarshal([]byte(line), &entry), line)
		if entry.Controller != "" && entry.Name != "" {
			require.NotEmpty(t, entry.ReconcileID, line)
		}
	}
}
