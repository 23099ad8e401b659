package backups

import (
	"context"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/archive"
)

// StartArchive starts the continuous backup of node, and registers its metrics. stop saves the last
// changes, which takes a few seconds at most. Call it before the node is closed.
func StartArchive(node *cluster.Node, c Config) (stop func()) {
	_, directory := c.Target.(Dir)
	w := archive.NewWriter(archive.WriterConfig{
		Member: node.ArchiveMember(), Target: c.Target, Directory: directory, Interval: c.Interval, Keep: c.Keep, Recipients: c.Recipients, Log: c.Logger,
	})
	registerArchiveMetrics(c.Metrics, w)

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
