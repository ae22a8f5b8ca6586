package report

import (
	"fmt"
	"strings"
	"time"
)

// Percentiles are the one or two curves of a plot.
type Percentiles []Curve

// Curve is a curve with the percentiles of its durations.
type Curve struct {
	Name string
	All  []time.Duration
}

// Markdown returns a Mermaid plot with the figures in its text. It ends at the 99th percentile,
// because the maximum would flatten the curves. Mermaid draws no legend, so the text names the colours.
func (p Percentiles) Markdown() string {
	var names []string
	colours := []string{"blue", "orange"}
	for i, c := range p {
		names = append(names, colours[i]+": "+c.Name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nMilliseconds by percentile (%s).\n\n```mermaid\n", strings.Join(names, "; "))
	fmt.Fprintf(&b, "---\nconfig: {themeVariables: {xyChart: {plotColorPalette: %q}}}\n---\n", strings.Join(colours, ","))
	b.WriteString("xychart-beta\n  x-axis \"percentile\" [")
	for i := 5; i <= 95; i += 5 {
		fmt.Fprintf(&b, "%d, ", i)
	}
	b.WriteString("99]\n  y-axis \"ms\"\n")
	for _, c := range p {
		fmt.Fprintf(&b, "  line [")
		for i := 5; i <= 95; i += 5 {
			fmt.Fprintf(&b, "%s, ", Number(inMS(Quantile(c.All, float64(i)/100))))
		}
		fmt.Fprintf(&b, "%s]\n", Number(inMS(Quantile(c.All, 0.99))))
	}
	b.WriteString("```\n")
	return b.String()
}
