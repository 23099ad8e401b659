package metrics

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// samples sends the metrics of one scrape, all with the same labels.
type samples struct {
	out            chan<- prometheus.Metric
	labels, values []string
}

// with returns a copy of s with one more label.
func (s samples) with(label, value string) samples {
	return samples{s.out, append(slices.Clip(s.labels), label), append(slices.Clip(s.values), strings.ToValidUTF8(value, "?"))}
}

func (s samples) send(name, help string, kind prometheus.ValueType, value float64) {
	s.out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, s.labels, nil), kind, value, s.values...)
}

func (s samples) gauge(name, help string, value float64) {
	s.send(name, help, prometheus.GaugeValue, value)
}

func (s samples) counter(name, help string, value uint64) {
	s.send(name, help, prometheus.CounterValue, float64(value))
}

// flag sends a gauge that is 1 or 0.
func (s samples) flag(name, help string, set bool) {
	value := 0.0
	if set {
		value = 1
	}
	s.gauge(name, help, value)
}
