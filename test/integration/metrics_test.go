package integration

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func requireMetrics(t *testing.T) {
	families := scrape(t, common.metrics)
	require.InDelta(t, 1, families["fivespot_leader"].GetMetric()[0].GetGauge().GetValue(), 0)
	requireNoNamesInLabels(t, families)
	requireReconcileIDs(t, common.Log())

	// A query for a renamed metric returns nothing, and its alert never fires.
	exported := slices.DeleteFunc(slices.Collect(maps.Keys(families)), func(name string) bool { return !strings.HasPrefix(name, "fivespot_") })
	require.Subset(t, exported, metricsIn(t, "deploy/monitoring/rules.yaml"))
	require.Subset(t, exported, metricsIn(t, "deploy/monitoring/dashboard.json"))
	require.ElementsMatch(t, exported, metricsIn(t, "docs/on-call.md"), "every metric must be documented")
}

// metricsIn returns the metrics that a file names.
func metricsIn(t *testing.T, file string) (names []string) {
	for _, match := range regexp.MustCompile(`(fivespot_[a-z_]+?)(_bucket|_count|_sum)?\b`).FindAllSubmatch(readFile(t, "../..", file), -1) {
		names = append(names, string(match[1]))
	}
	require.NotEmpty(t, names, file)
	slices.Sort(names)
	return slices.Compact(names)
}

// scrape returns all metrics, and checks those of the controller with Prometheus' linter.
func scrape(t *testing.T, address string) map[string]*dto.MetricFamily {
	t.Helper()
	text := process.Get("http://" + address + "/metrics")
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

// startPrometheus starts a Prometheus that scrapes the controller every second, and returns its
// address, or "" if it is not installed.
func startPrometheus(t *testing.T, metrics string) string {
	t.Helper()
	binary, err := exec.LookPath("prometheus")
	if err != nil {
		return ""
	}
	dir, address := t.TempDir(), process.FreeAddress()
	config := fmt.Sprintf(`{global: {scrape_interval: 1s}, scrape_configs: [{job_name: c, static_configs: [{targets: [%q]}]}]}`, metrics)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	p, err := process.Start(exec.Command(binary, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address))
	require.NoError(t, err)
	t.Cleanup(func() { p.End(syscall.SIGKILL) })
	require.NoError(t, p.AwaitReady("http://"+address+"/-/ready"))
	// increase() ignores changes before the first scrape.
	require.Eventually(t, func() bool { return hasValues(address, "fivespot_leader") }, waitTimeout, poll, "Prometheus does not scrape")
	return address
}

// requireDashboardValues runs every query of the dashboard, with values for the variables of
// Grafana.
func requireDashboardValues(t *testing.T, prometheus string) {
	if prometheus == "" {
		controlplane.Unavailable(t, "prometheus is not installed (Debian package prometheus)")
	}
	var dashboard struct {
		Panels []struct {
			Title, Type string
			Targets     []struct{ Expr string }
		}
	}
	require.NoError(t, json.Unmarshal(readFile(t, "../..", "deploy", "monitoring", "dashboard.json"), &dashboard))
	require.NotEmpty(t, dashboard.Panels)
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			query := strings.NewReplacer("$__range:1m", "10s:1s", "$__range", "5m").Replace(target.Expr)
			require.Eventually(t, func() bool { return hasValues(prometheus, query) }, waitTimeout, poll, "%s: %s", panel.Title, query)
			if panel.Type == "bargauge" {
				require.Regexp(t, `^sort\(`, query, "Grafana draws the bars in the order of the result")
			}
		}
	}
}

// hasValues reports whether a query returns at least one series, and no NaN.
func hasValues(prometheus, query string) bool {
	body := process.Get("http://" + prometheus + "/api/v1/query?query=" + url.QueryEscape(query))
	return strings.Contains(body, `"value":[`) && !strings.Contains(body, `"NaN"`)
}

func TestDashboard_ShowsValuesAsTheyAre(t *testing.T) {
	var dashboard struct {
		Panels []struct {
			Title, Type string
			FieldConfig struct{ Defaults map[string]any }
		}
	}
	require.NoError(t, json.Unmarshal(readFile(t, "../..", "deploy", "monitoring", "dashboard.json"), &dashboard))
	require.NotEmpty(t, dashboard.Panels)
	for _, panel := range dashboard.Panels {
		settings := panel.FieldConfig.Defaults
		if settings["decimals"] == 0.0 {
			require.NotEqual(t, "short", settings["unit"], "%s: Grafana would show 1,499 as 1 K", panel.Title)
		}
		if panel.Type == "bargauge" {
			require.EqualValues(t, 0, settings["min"], "%s: Grafana would draw the smallest value as an empty bar", panel.Title)
		}
	}
}
