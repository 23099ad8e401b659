package backups

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/httpapi/observe"
)

// backupMetrics holds the metrics of a Scheduler. It is safe for concurrent use.
type backupMetrics struct {
	newest   atomic.Pointer[time.Time] // when the newest good backup was made; nil if none is known
	failures atomic.Uint64
}

// register adds the metrics to /metrics. Members without scheduled backups have none.
func (m *backupMetrics) register(o *observe.Observer, interval time.Duration) {
	o.Gauge("witan_backup_interval_seconds", "The value of --backup-interval.", interval.Seconds)
	o.Gauge("witan_backup_last_success_timestamp_seconds", "When the newest good backup was made; 0 if none is known.", m.timestamp)
	o.Gauge("witan_backup_age_seconds", "Age of the newest good backup; +Inf if none is known.", m.age)
	o.Register(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "witan_backup_failures_total", Help: "Scheduled backups that have failed."},
		func() float64 { return float64(m.failures.Load()) }))
}

// setNewest records the time of a backup. at must derive from time.Now: its monotonic reading keeps
// the age right when the wall clock is set.
func (m *backupMetrics) setNewest(at time.Time) { m.newest.Store(&at) }

func (m *backupMetrics) age() float64 {
	newest := m.newest.Load()
	if newest == nil {
		return math.Inf(1)
	}
	return time.Since(*newest).Seconds()
}

// timestamp returns the time of the newest backup by the present wall clock.
func (m *backupMetrics) timestamp() float64 {
	newest := m.newest.Load()
	if newest == nil {
		return 0
	}
	now := time.Now()
	return float64(now.Add(-now.Sub(*newest)).Round(time.Second).Unix())
}
