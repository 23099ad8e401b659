package main

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// startingMetrics says that a member has no leader until it has started and has its own metrics. A member that
// restarts without a quorum never gets that far, and an alert on a missing metric would stay silent.
type startingMetrics struct{ started atomic.Bool }

// Describe names no metric, so that the member can register the same name later.
func (*startingMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m *startingMetrics) Collect(out chan<- prometheus.Metric) {
	if !m.started.Load() {
		desc := prometheus.NewDesc("witan_has_leader", "Whether this member knows a leader of every group.", nil, nil)
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, 0)
	}
}
