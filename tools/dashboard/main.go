// The command dashboard draws deploy/monitoring/dashboard.json with the data of a Prometheus, without
// Grafana:
//
//	go run ./tools/dashboard -prometheus http://127.0.0.1:9090 -range 24h >docs/dashboard.svg
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

func main() {
	address := flag.String("prometheus", "http://127.0.0.1:9090", "URL of Prometheus")
	span := flag.Duration("range", 24*time.Hour, "time range, which ends now")
	flag.Parse()
	if err := run(*address, prometheus.Range{Start: time.Now().Add(-*span), End: time.Now(), Step: *span / 100}); err != nil {
		log.Fatal(err)
	}
}

func run(address string, period prometheus.Range) error {
	text, err := os.ReadFile("deploy/monitoring/dashboard.json")
	if err != nil {
		return err
	}
	var dashboard struct{ Panels []*panel }
	if err := json.Unmarshal(text, &dashboard); err != nil {
		return err
	}
	client, err := api.NewClient(api.Config{Address: address})
	if err != nil {
		return err
	}
	for _, p := range dashboard.Panels {
		if err := p.query(prometheus.NewAPI(client), period); err != nil {
			return fmt.Errorf("%s: %w", p.Title, err)
		}
	}
	draw(os.Stdout, dashboard.Panels, period)
	return nil
}

func (p *panel) query(server prometheus.API, period prometheus.Range) error {
	span := model.Duration(period.End.Sub(period.Start).Round(time.Second)).String()
	for _, target := range p.Targets {
		answer, _, err := server.QueryRange(context.Background(), strings.ReplaceAll(target.Expr, "$__range", span), period)
		if err != nil {
			return err
		}
		matrix, _ := answer.(model.Matrix)
		for _, stream := range matrix {
			name := target.LegendFormat
			for label, value := range stream.Metric {
				name = strings.ReplaceAll(name, "{{"+string(label)+"}}", string(value))
			}
			p.add(name, stream.Values)
		}
	}
	return nil
}
