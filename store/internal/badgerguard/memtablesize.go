package badgerguard

import (
	"math"
	"sync/atomic"
)

// A memtable takes its size in memory twice, as an arena and as a mapped log, and several times more
// while it becomes a table. Small ones cause more compactions, which matters only under many writes.
// So with Options.Elastic they are small, except from a burst of writes until it has drained.
const (
	smallMemtableSize = 2 << 20 // a burst must not fill level 0, whose compactors may need a second to wake
	burstBytes        = 16 << 20
	drainBytes        = 24 << 10 // with each Poll, so a burst drains in about a minute
)

// writeRate is a leaky bucket of the bytes that Writers add. The values that a rewrite copies do not count, because
// no more writes follow them.
type writeRate struct {
	level atomic.Int64 // from 0 to burstBytes
	busy  atomic.Bool  // the bucket has been full since it was last empty
}

// add fills the bucket, or with a negative number drains it. It is safe for concurrent use.
func (r *writeRate) add(bytes int64) {
	for {
		old := r.level.Load()
		level := min(max(old+bytes, 0), burstBytes)
		if !r.level.CompareAndSwap(old, level) {
			continue
		}
		if level == 0 || level == burstBytes {
			r.busy.Store(level > 0)
		}
		return
	}
}

// Busy reports whether much has been written lately, so that buffers are worth keeping.
func (d *DB) Busy() bool { return d.rate.busy.Load() }

// fitMemtables starts a memtable of another size, if the rate of writes asks for one. While Badger writes
// a table, or the disk is short of space, it leaves that to a later call. Only the goroutine that writes
// may call it, between two requests.
func (d *DB) fitMemtables() error {
	size := d.leastMemtable
	if d.Busy() {
		size = d.mostMemtable
	}
	if size == d.memtableSize || d.flushing() || d.UnflushedBytes()+memtableStep > d.headroom() || !d.compacting.TryLock() {
		return nil
	}
	defer d.compacting.Unlock()
	if !d.takenOver { // Badger's compactors read the options
		if err := d.awaitCompactorsLocked(); err != nil {
			return err
		}
		defer d.takeOverLocked(false)
	}
	d.setMemtableSize(size)
	d.memtableSize = size
	// The arena of the active memtable may have no room for the requests that are allowed now.
	_, err := d.rotate(math.MaxInt64, false)
	return err
}

// awaitCompactorsLocked stops Badger's compactors. It gives up when the database fails, because after
// the loss of a table they never end. The caller holds d.compacting.
func (d *DB) awaitCompactorsLocked() error {
	d.takenOver = true
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		stopCompactions(d.Badger)
	}()
	select {
	case <-stopped:
		return nil
	case <-d.Failed():
		return d.Err()
	}
}
