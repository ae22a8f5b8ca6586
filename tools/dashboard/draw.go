package main

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"math"
	"slices"
	"time"

	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// Pixels of a cell of Grafana's grid, which has 24 columns.
const column, row = 45, 26

type panel struct {
	Type, Title string
	GridPos     struct{ X, Y, W, H float64 }
	FieldConfig struct{ Defaults struct{ Unit string } }
	Targets     []struct{ Expr, LegendFormat string }
	series      []series
}

type series struct {
	name       string
	samples    []model.SamplePair
	last, peak float64
}

// add leaves out lines that are always zero, because they would hide each other.
func (p *panel) add(name string, samples []model.SamplePair) {
	s := series{name: html.EscapeString(name)}
	for _, sample := range samples {
		if value := float64(sample.Value); !math.IsNaN(value) {
			s.samples, s.last, s.peak = append(s.samples, sample), value, max(s.peak, value)
		}
	}
	if s.peak > 0 || p.Type == "stat" && s.samples != nil {
		p.series = append(p.series, s)
	}
}

func draw(to io.Writer, panels []*panel, period prometheus.Range) {
	var rows float64
	for _, p := range panels {
		rows = max(rows, p.GridPos.Y+p.GridPos.H)
	}
	fmt.Fprintf(to, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %g" font-family="sans-serif" font-size="11" fill="#24292f">`+"\n", 24*column, rows*row)
	for _, p := range panels {
		width, height := p.GridPos.W*column-6, p.GridPos.H*row-6
		fmt.Fprintf(to, `<g transform="translate(%g %g)"><rect width="%g" height="%g" rx="6" fill="#f6f8fa"/><text x="12" y="20" font-size="13" font-weight="bold">%s</text>`,
			p.GridPos.X*column+3, p.GridPos.Y*row+3, width, height, html.EscapeString(p.Title))
		switch {
		case len(p.series) == 0:
			fmt.Fprint(to, `<text x="12" y="50">none</text>`)
		case p.Type == "stat":
			fmt.Fprintf(to, `<text x="12" y="72" font-size="36" fill="#0969da">%g</text>`, math.Round(p.series[0].last*10)/10)
		case p.Type == "bargauge":
			p.bars(to, width, height)
		default:
			p.lines(to, width, height, period)
		}
		fmt.Fprintln(to, "</g>")
	}
	fmt.Fprintln(to, "</svg>")
}

func (p *panel) bars(to io.Writer, width, height float64) {
	slices.SortFunc(p.series, func(a, b series) int { return cmp.Compare(a.last, b.last) })
	for i, s := range p.series {
		y, length := 40+float64(i)*(height-38)/float64(len(p.series)), (width-220)*s.last/p.series[len(p.series)-1].last
		fmt.Fprintf(to, `<g transform="translate(12 %.0f)"><text>%s</text><rect x="140" y="-8" width="%.0f" height="9" fill="#0969da"/><text x="%.0f">%.2g %s</text></g>`,
			y, s.name, length, length+146, s.last, p.FieldConfig.Defaults.Unit)
	}
}

func (p *panel) lines(to io.Writer, width, height float64, period prometheus.Range) {
	colours := []string{"#1a7f37", "#0969da", "#cf222e", "#8250df", "#bf8700", "#1b7c83", "#bf3989", "#57606a"}
	const left, top = 36, 36
	right, bottom := width-125, height-26
	peak := math.Ceil(slices.MaxFunc(p.series, func(a, b series) int { return cmp.Compare(a.peak, b.peak) }).peak)
	span := period.End.Sub(period.Start).Round(time.Second)
	fmt.Fprintf(to, `<path d="M%d %dV%gH%g" fill="none" stroke="#d0d7de"/><text x="12" y="40">%g</text><text x="12" y="%[3]g">0</text>`, left, top, bottom, right, peak)
	fmt.Fprintf(to, `<text x="%d" y="%g">-%s</text><text x="%g" y="%[2]g" text-anchor="end">now</text>`, left, bottom+16, model.Duration(span), right)
	for i, s := range p.series {
		fmt.Fprintf(to, `<text x="%g" y="%d" fill="%s">%s</text><polyline fill="none" stroke-width="2" stroke="%[3]s" points="`, right+10, top+6+15*i, colours[i%len(colours)], s.name)
		for _, sample := range s.samples {
			fmt.Fprintf(to, "%.0f,%.0f ", left+(right-left)*float64(sample.Timestamp.Time().Sub(period.Start))/float64(span), bottom-(bottom-top)*float64(sample.Value)/peak)
		}
		fmt.Fprint(to, `"/>`)
	}
}
