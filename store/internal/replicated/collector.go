package replicated

import (
	"math"
	"time"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Badger frees obsolete versions only as a side effect of further writes, so a store that becomes quiet would keep
// them for ever. The collector frees them. It has to scan the database to find that garbage, and freeing it rewrites
// live data too, so both steps are rationed.
const (
	collectInterval = 5 * time.Second
	// scannedPerInterval limits the scans to about a thousandth of a core, on average.
	scannedPerInterval = 10_000
	// quietBytes is the most that a quiet store writes in an interval. It allows for heartbeats, which never stop.
	quietBytes = 1 << 20
	// Garbage is collected when it reaches leastCollected, which all groups share, and a share of the other data.
	leastCollected = 32 << 20
	collectDivisor = 4
	// maxBackoff is the longest pause, in intervals, between attempts that leave the garbage in place.
	maxBackoff = 120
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
	backoff int            // intervals to wait after that scan; doubles with each attempt to free the same garbage
	needed  func() int64   // see RunCollector
}

// RunCollector frees garbage while the store is quiet, and updates Sizes, until the store closes. It never
// shortens the history. needed returns the bytes of the keys and the history, or is nil if the state machine does
// not count them. With it, the database is scanned only if its files are much larger than that.
func (s *Store[H]) RunCollector(needed func() int64) {
	c := collector[H]{store: s, needed: needed, least: leastCollected / int64(s.opt.Groups)}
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
	now.total = garbage.Total
	now.entries = garbage.Entries
	c.scan = now

	obsolete := garbage.Below(base)
	// The scan misses the values whose pointers a compaction has already dropped. Only the files show those.
	unreferenced := now.db.Guard.FileBytes() - garbage.Total
	enough := c.enough(garbage.Total - obsolete)
	c.pending = obsolete+max(unreferenced, 0) >= enough
	switch {
	case !c.pending:
		c.backoff = 0
		return nil
	case !quiet:
		return nil
	case obsolete >= enough/2:
		// An open view or a lack of room may keep the garbage, so it stays pending until a scan finds it gone.
		c.backoff = min(2*c.backoff+1, maxBackoff)
		_, err = s.Reclaim(ReclaimOptions{HistoryBytes: math.MaxInt64})
		return err
	}
	c.pending = false // a damaged value log is never freed, and must not keep an idle store scanning
	return s.Engine.ReleaseLogs(&v, leastMemtable, s.compactionLimits(nil))
}

// enough returns how much garbage is worth collecting beside the given bytes of other data.
func (c *collector[H]) enough(needed int64) int64 { return max(c.least, needed/collectDivisor) }

// scanDue reports whether a scan may find something new, and the pause after the previous one has passed.
func (c *collector[H]) scanDue(now *measurement[H]) bool {
	last := &c.scan
	switch {
	case now.db != last.db: // opened or restored
	case last.calls < max(last.entries/scannedPerInterval, c.backoff):
		return false
	case c.pending:
		return true
	case now.head == last.head, last.total+now.written-last.written < c.least:
		return false
	}
	if c.needed == nil {
		return true
	}
	needed := c.needed()
	return now.db.Guard.FileBytes()-needed >= c.enough(needed)
}
