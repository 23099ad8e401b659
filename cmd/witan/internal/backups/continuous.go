package backups

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/archive"
)

// StartArchive starts the continuous backup of node, and registers its metrics. stop saves the last
// changes, which takes a few seconds at most. Call it before the node is closed.
func StartArchive(node *cluster.Node, c Config) (stop func()) {
	w := archive.NewWriter(archive.WriterConfig{
		Member: node.ArchiveMember(), Target: c.Target, Interval: c.Interval, Keep: c.Keep, Recipients: c.Recipients, Log: c.Logger,
	})
	c.Observer.Gauge("witan_archive_age_seconds", "The time whose changes the archive may lack.",
		func() float64 { return w.Status().Age.Seconds() })
	c.Observer.Gauge("witan_archive_failing", "1 while the last attempt to write to the archive has failed.", func() float64 {
		if w.Status().Error != "" {
			return 1
		}
		return 0
	})
	c.Observer.Register(prometheus.NewCounterFunc(
		prometheus.CounterOpts{Name: "witan_archive_failures_total", Help: "Failed attempts to write or shorten the archive, and gaps that its target has caused."},
		func() float64 { return float64(w.Status().Failures) }))

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.Run(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}
