package scenarios

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim"
)

const scrapeInterval = 15 * time.Second

// alertRule is an alert that fires when a gauge has been above zero for some time.
type alertRule struct {
	name, gauge string
	selects     func(label string) bool
	after       time.Duration
}

// gaugeAlerts returns the shipped alerts of that form. hack/monitoring.sh tests all of them with promtool.
func gaugeAlerts(t *testing.T) (rules []alertRule) {
	var file struct {
		Spec struct {
			Groups []struct {
				Rules []struct{ Alert, Expr, For string }
			}
		}
	}
	data, err := os.ReadFile("../../deploy/monitoring/rules.yaml")
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(data, &file))
	form := regexp.MustCompile(`^max by \([^)]*\) \((\w+)(?:\{\w+(=|!=|!~)"(.*)"\})?\) > 0$`)
	for _, rule := range file.Spec.Groups[0].Rules {
		if part := form.FindStringSubmatch(rule.Expr); part != nil {
			after, err := time.ParseDuration(cmp.Or(rule.For, "0s"))
			require.NoError(t, err)
			values := regexp.MustCompile("^(" + part[3] + ")$")
			selects := func(label string) bool { return part[2] == "" || values.MatchString(label) == (part[2] == "=") }
			rules = append(rules, alertRule{rule.Alert, part[1], selects, after})
		}
	}
	return rules
}

// monitor scrapes the metrics about one machine in virtual time, and evaluates the alerts.
type monitor struct {
	hostFixture
	rules    []alertRule
	registry *prometheus.Registry
	// pending has the time since which each series has been above zero.
	pending map[string]time.Time
	firing  []string
}

func (d hostFixture) monitor() *monitor {
	m := &monitor{hostFixture: d, rules: gaugeAlerts(d.t), registry: prometheus.NewRegistry()}
	require.NoError(d.t, metrics.RegisterState(m.registry, metrics.Sources{
		Machines: func() []metrics.Machine { return []metrics.Machine{metrics.MachineOf(&d.SM().Status)} },
		Children: func() (int, int) { return connections(d.Host) },
		Leader:   func() bool { return true },
	}))
	for _, name := range []string{failing, "fivespot_reclaim_requests_waiting"} {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name}, func() float64 { return d.w.Metric(name) }))
	}
	return m
}

func connections(h *sim.Host) (connected, lost int) {
	if h.Condition(v1beta1.ConditionChildClusterReachable).Reason == v1beta1.ReasonNotConnected {
		return 0, 1
	}
	return 1, 0
}

// scrape updates the alerts that fire.
func (m *monitor) scrape() {
	families, err := m.registry.Gather()
	require.NoError(m.t, err)
	before := m.pending
	m.pending, m.firing = map[string]time.Time{}, nil
	for _, family := range families {
		i := slices.IndexFunc(m.rules, func(rule alertRule) bool { return rule.gauge == family.GetName() })
		for _, series := range family.GetMetric() {
			label := ""
			for _, pair := range series.GetLabel() {
				label += pair.GetValue()
			}
			if i < 0 || series.GetGauge().GetValue() == 0 || !m.rules[i].selects(label) {
				continue
			}
			key := m.rules[i].name + label
			if m.pending[key] = cmp.Or(before[key], time.Now()); time.Since(m.pending[key]) >= m.rules[i].after {
				m.firing = append(m.firing, m.rules[i].name)
			}
		}
	}
}
