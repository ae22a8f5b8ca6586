package integration

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// startPrometheus starts a Prometheus that scrapes the controller every second, and returns its
// address, or "" if it is not installed.
func startPrometheus(t *testing.T, metrics string) string {
	t.Helper()
	binary, err := exec.LookPath("prometheus")
	if err != nil {
		return ""
	}
	dir, address := t.TempDir(), freeAddress(t)
	config := fmt.Sprintf(`{global: {scrape_interval: 1s}, scrape_configs: [{job_name: c, static_configs: [{targets: [%q]}]}]}`, metrics)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	cmd := exec.CommandContext(t.Context(), binary, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address, "--log.level=error")
	cmd.Stderr = os.Stderr
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // stopped by the test's context
	// increase() ignores changes before the first scrape.
	require.Eventually(t, func() bool { return hasValues(t, address, "fivespot_leader") }, waitTimeout, poll, "Prometheus does not scrape")
	return address
}

// requireDashboardValues runs every query of the dashboard, with values for the variables of
// Grafana.
func requireDashboardValues(t *testing.T, prometheus string) {
	if prometheus == "" {
		controlplane.Unavailable(t, "prometheus is not installed (Debian package prometheus)")
	}
	data, err := os.ReadFile(filepath.Join(controlplane.Root(), "deploy", "monitoring", "dashboard.json"))
	require.NoError(t, err)
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	require.NoError(t, json.Unmarshal(data, &dashboard))
	require.NotEmpty(t, dashboard.Panels)
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			query := strings.NewReplacer("$__range:1m", "10s:1s", "$__range", "5m").Replace(target.Expr)
			require.Eventually(t, func() bool { return hasValues(t, prometheus, query) }, waitTimeout, poll, "%s: %s", panel.Title, query)
		}
	}
}

// hasValues reports whether a query returns at least one series, and no NaN.
func hasValues(t *testing.T, prometheus, query string) bool {
	t.Helper()
	body := get("http://" + prometheus + "/api/v1/query?query=" + url.QueryEscape(query))
	var answer struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	if json.Unmarshal([]byte(body), &answer) != nil || len(answer.Data.Result) == 0 {
		return false
	}
	for _, series := range answer.Data.Result {
		if series.Value[1] == "NaN" {
			return false
		}
	}
	return true
}
