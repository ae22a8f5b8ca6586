package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// lentCounter adds up the cores that are lent. Each scrape adds those that are lent now, for the time
// since the last scrape.
func lentCounter(sources Sources) prometheus.Collector {
	var mu sync.Mutex
	total, last := 0.0, time.Now()
	return prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: namespace, Name: "lent_core_seconds_total",
		Help: "Allocatable cores of lent Nodes that take pods, times seconds. Only the leader counts them."}, func() float64 {
		mu.Lock()
		defer mu.Unlock()
		now := time.Now()
		if sources.Leader() {
			for _, machine := range sources.Machines() {
				total += machine.LentCores * min(now.Sub(last), scrapeGapLimit).Seconds()
			}
		}
		last = now
		return total
	})
}

// scrapeGapLimit is the longest time that one scrape counts, because it knows only the present.
const scrapeGapLimit = 5 * time.Minute
