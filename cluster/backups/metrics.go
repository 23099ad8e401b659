package backups

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/archive"
)

// backupMetrics holds the metrics of a Scheduler. It is safe for concurrent use.
type backupMetrics struct {
	newest         atomic.Pointer[time.Time] // when the newest good backup was made; nil if none is known
	failures       atomic.Uint64
	retentionFails atomic.Bool

	missing, damaged atomic.Bool // the newest backup; see lookAtNewest
}

// register adds the metrics to /metrics. Members without scheduled backups have none.
func (m *backupMetrics) register(r prometheus.Registerer, interval time.Duration) {
	registerGauge(r, "witan_backup_interval_seconds", "The value of --backup-interval.", interval.Seconds)
	registerGauge(r, "witan_backup_last_success_timestamp_seconds", "When the newest good backup was made; 0 if none is known.", m.timestamp)
	registerGauge(r, "witan_backup_age_seconds", "Age of the newest good backup; +Inf if none is known.", m.age)
	registerGauge(r, "witan_backup_newest_missing", "1 while the file of the newest backup is gone.", func() float64 { return oneIf(m.missing.Load()) })
	registerGauge(r, "witan_backup_newest_damaged", "1 while the newest backup is cut short or damaged.", func() float64 { return oneIf(m.damaged.Load()) })
	registerGauge(r, "witan_backup_retention_failing", "1 while the last attempt to remove old backups has failed.",
		func() float64 { return oneIf(m.retentionFails.Load()) })
	r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "witan_backup_failures_total", Help: "Scheduled backups that have failed."},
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

func registerArchiveMetrics(r prometheus.Registerer, w *archive.Writer) {
	registerGauge(r, "witan_archive_age_seconds", "The time whose changes the archive may lack.",
		func() float64 { return w.Status().Age.Seconds() })
	registerGauge(r, "witan_archive_failing", "1 while the last attempt to write to the archive has failed.",
		func() float64 { return oneIf(w.Status().Error != "") })
	registerGauge(r, "witan_archive_retention_failing", "1 while the last attempt to remove old files of the archive has failed.",
		func() float64 { return oneIf(w.Status().RetentionFails) })
	registerGauge(r, "witan_archive_recent_gap_seconds", "The length of the gaps that have ended in the last hour, without the member's downtime.",
		func() float64 { return w.Status().RecentGaps.Seconds() })
	registerGauge(r, "witan_archive_last_loss_age_seconds", "Time since the member found that files of its archive had disappeared; +Inf if none have.", func() float64 {
		if at := w.Status().LastLoss; !at.IsZero() {
			return time.Since(at).Seconds()
		}
		return math.Inf(1)
	})
	r.MustRegister(prometheus.NewCounterFunc(
		prometheus.CounterOpts{Name: "witan_archive_gaps_total", Help: "Spans of time that cannot be restored, although the member was running."},
		func() float64 { return float64(w.Status().Gaps) }))
	r.MustRegister(prometheus.NewCounterFunc(
		prometheus.CounterOpts{Name: "witan_archive_failures_total", Help: "Failed attempts to write or shorten the archive, and gaps that its target has caused."},
		func() float64 { return float64(w.Status().Failures) }))
}

func registerGauge(r prometheus.Registerer, name, help string, value func() float64) {
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
