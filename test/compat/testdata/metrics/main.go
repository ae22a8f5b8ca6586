// This program prints the metrics of the source tree in which it runs.
package main

import (
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"5spot.finos.org/node-reclaim/controller/metrics"
)

func main() {
	counters, gauges := prometheus.NewRegistry(), prometheus.NewRegistry()
	_, _ = metrics.New(counters, time.Now)
	_ = metrics.RegisterState(gauges, metrics.Sources{})
	descriptions := make(chan *prometheus.Desc, 1000)
	counters.Describe(descriptions)
	gauges.Describe(descriptions)
	close(descriptions)
	for description := range descriptions {
		fmt.Println(description)
	}
	families, _ := counters.Gather()
	for _, family := range families {
		fmt.Println(family.GetName(), "is a", family.GetType())
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				fmt.Printf("%s %s=%s\n", family.GetName(), label.GetName(), label.GetValue())
			}
			for _, bucket := range series.GetHistogram().GetBucket() {
				fmt.Printf("%s le=%g\n", family.GetName(), bucket.GetUpperBound())
			}
		}
	}
}
