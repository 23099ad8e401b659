package admission

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	rejectionsDesc = prometheus.NewDesc("witan_memory_rejections_total",
		"Requests and gRPC connections that were rejected for lack of memory.", nil, nil)
	rejectionAgeDesc = prometheus.NewDesc("witan_memory_last_rejection_age_seconds",
		"Time since a client was rejected for lack of memory, or +Inf if none was.", nil, nil)
)

// Describe implements prometheus.Collector.
func (g *MemoryGuard) Describe(to chan<- *prometheus.Desc) {
	to <- rejectionsDesc
	to <- rejectionAgeDesc
}

// Collect implements prometheus.Collector.
func (g *MemoryGuard) Collect(to chan<- prometheus.Metric) {
	g.mu.Lock()
	rejections, age := g.rejections, time.Since(g.rejectedAt).Seconds()
	g.mu.Unlock()
	if rejections == 0 {
		age = math.Inf(1)
	}
	to <- prometheus.MustNewConstMetric(rejectionsDesc, prometheus.CounterValue, float64(rejections))
	to <- prometheus.MustNewConstMetric(rejectionAgeDesc, prometheus.GaugeValue, age)
}
