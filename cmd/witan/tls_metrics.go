package main

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/httpapi/tlsconn"
)

// tlsMetrics collects the state of the TLS files. A side without any has no metrics.
type tlsMetrics struct{ current atomic.Pointer[credentials] }

// Describe implements prometheus.Collector. It sends nothing, since the series follow the files.
func (*tlsMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m *tlsMetrics) Collect(out chan<- prometheus.Metric) {
	cr := m.current.Load()
	if cr == nil {
		return
	}
	gauge := func(name, help string, labels prometheus.Labels, value float64) {
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.GaugeValue, value)
	}
	oneIf := map[bool]float64{true: 1}
	for side, files := range map[string]*tlsconn.Credentials{"client": cr.clients, "peer": cr.peers} {
		expiries := files.Expiries()
		for _, e := range expiries {
			labels := prometheus.Labels{"side": side, "kind": e.Kind, "subject": strings.ToValidUTF8(e.Subject, "?")}
			gauge("witan_tls_expiry_timestamp_seconds", "When a certificate expires, or the next update of a revocation list is due.", labels, float64(e.At.Unix()))
			gauge("witan_tls_expires_soon", "Whether that time is near or past.", labels, oneIf[!time.Now().Before(e.Soon)])
		}
		if len(expiries) > 0 {
			gauge("witan_tls_reload_failed", "Whether a TLS file has changed and cannot be used.", prometheus.Labels{"side": side}, oneIf[files.Refused()])
		}
	}
}
