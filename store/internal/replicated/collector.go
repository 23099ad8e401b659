package replicated

import (
	"math"
	"time"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Badger frees obsolete versions only as a side effect of further writes, so a store that becomes quiet would keep
// them for ever. The collector frees them for a state machine that does not count its own garbage. It has to scan the
// database to find that garbage, and freeing it rewrites live data too, so both steps are rationed.
const (
	collectInterval = 5 * time.Second
	// scannedPerInterval limits the scans to about a thousandth of a core, on average.
	scannedPerInterval = 10_000
	// quietBytes is the most that a quiet store writes in an interval. It allows for heartbeats, which never stop.
	quietBytes = 1 << 20
	// Garbage is collected when it reaches leastCollected, which all groups share, and a share of the other data.
	leastCollected = 32 << 20
	collectDivisor = 4
)

// Sizes divides the flushed entries of a database by what needs them. Bytes are counted before compression.
type Sizes struct {
	Live    int64 // the current keys
	History int64 // the events, and the versions that they have replaced or deleted
}

// Sizes returns the result of the latest scan, by Measure or by the collector.
func (s *Store[H]) Sizes() Sizes {
	if sizes := s.sizes.Load(); sizes != nil {
		return *sizes
	}
	return Sizes{}
}

// Measure scans the whole database, and returns its sizes.
func (s *Store[H]) Measure(stop <-chan struct{}) (Sizes, error) {
	v, h, err := s.Engine.View(math.MaxUint64)
	if err != nil {
		return Sizes{}, err
	}
	defer v.Release()
	_, err = s.measure(&v, h.base().Base(), stop)
	return s.Sizes(), err
}

func (s *Store[H]) measure(v *mvcc.View, base uint64, stop <-chan struct{}) (*mvcc.Garbage, error) {
	garbage, err := v.Garbage(base, s.Interrupted(stop))
	if err != nil {
		return nil, err
	}
	old := garbage.Below(math.MaxUint64)
	s.sizes.Store(&Sizes{Live: garbage.Total - old, History: old - garbage.Below(base)})
	return garbage, nil
}

// collector is the state of RunCollector.
type collector[H AnyHead] struct {
	store   *Store[H]
	least   int64          // this group's part of leastCollected
	written int64          // DB.Written at the previous interval
	scan    measurement[H] // the latest
	pending bool           // that scan found garbage, which may still be there
}

// RunCollector frees garbage while the store is quiet, and updates Sizes, until the store closes. It never
// shortens the history.
func (s *Store[H]) RunCollector() {
	c := collector[H]{store: s, least: leastCollected / int64(s.opt.Groups)}
	for {
		select {
		case <-time.After(collectInterval):
		case <-s.closing:
			return
		}
		if err := c.step(); err != nil { // the monitor reports a store that has failed
			s.opt.Logger.Debug().Err(err).Msg("the garbage is not collected yet")
		}
	}
}

func (c *collector[H]) step() error {
	s := c.store
	v, h, err := s.Engine.View(math.MaxUint64)
	if err != nil {
		return err
	}
	defer v.Release()
	now := measurement[H]{db: v.DB(), head: s.Engine.Checkpoint().Head, written: v.DB().Written()}
	quiet := now.written-c.written <= quietBytes
	c.written = now.written
	c.scan.calls++
	if !c.scanDue(&now) {
		return nil
	}
	base := h.base().Base()
	garbage, err := s.measure(&v, base, nil)
	if err != nil {
		return err
	}
	now.total, now.entries = garbage.Total, garbage.Entries
	c.scan = now

	obsolete := garbage.Below(base)
	// The scan misses the values whose pointers a compaction has already dropped. Only the files show those.
	unreferenced := now.db.Guard.FileBytes() - garbage.Total
	enough := max(c.least, (garbage.Total-obsolete)/collectDivisor)
	c.pending = obsolete+max(unreferenced, 0) >= enough
	switch {
	case !c.pending || !quiet:
		return nil
	case obsolete >= enough/2:
		// An open view or a lack of room may keep the garbage, so it stays pending until a scan finds it gone.
		_, err = s.Reclaim(ReclaimOptions{HistoryBytes: math.MaxInt64})
		return err
	}
	c.pending = false // a damaged value log is never freed, and must not keep an idle store scanning
	return s.Engine.ReleaseLogs(&v, leastMemtable, s.compactionLimits(nil))
}

// scanDue reports whether a scan may find something new, and the pause after the previous one has passed.
func (c *collector[H]) scanDue(now *measurement[H]) bool {
	last := &c.scan
	switch {
	case now.db != last.db:
		return true
	case last.calls < last.entries/scannedPerInterval:
		return false
	case c.pending:
		return true
	}
	return now.head != last.head && last.total+now.written-last.written >= c.least
}
