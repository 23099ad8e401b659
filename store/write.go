package store

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
)

// write makes the versions of a generation durable, and removes the stretches of
// the history that end at the given indexes. Versions of one generation reach
// the disk in no particular order, so nothing is there for a reader after a
// crash until writeLedger has said so.
func (d *database) write(g *memtable, trim []uint64) error {
	w := d.requests()
	defer w.cancel()
	if err := d.entries(g, trim, w.add); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	if err := w.flush(); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	return d.collect(g)
}

// requestWriter writes entries in requests of a size that Badger takes as one, each when the one before is on the disk: what a
// memtable needs is seen to in between.
type requestWriter struct {
	d     *database
	batch *badger.WriteBatch
	size  int
	count int
}

func (d *database) requests() *requestWriter { return &requestWriter{d: d} }

// Badger takes 15 % of a memtable (1.2 MB) and 13,107 entries, of a smaller one in proportion.
const (
	requestBytes   = 1 << 20
	requestEntries = 10_000
	entryOverhead  = 128
)

func (w *requestWriter) add(e entry) error {
	size := len(e.place) + len(e.value) + entryOverhead
	if w.count > 0 && (w.size+size > w.d.scaled(requestBytes) || w.count >= w.d.scaled(requestEntries)) {
		if err := w.flush(); err != nil {
			return err
		}
	}
	if len(e.value) >= w.d.threshold {
		if err := w.d.allocateValueLog(len(e.value)); err != nil {
			return err
		}
	}
	if w.batch == nil {
		w.batch = w.d.badger.NewManagedWriteBatch()
	}
	w.size, w.count = w.size+size, w.count+1
	return e.addTo(w.batch)
}

func (w *requestWriter) flush() error {
	if w.batch == nil {
		return nil
	}
	if err := w.d.prepare(w.size); err != nil {
		return err
	}
	batch := w.batch
	defer batch.Cancel()
	w.batch, w.size, w.count = nil, 0, 0
	if err := batch.Flush(); err != nil {
		return err
	}
	return w.d.mark()
}

func (w *requestWriter) cancel() {
	if w.batch != nil {
		w.batch.Cancel()
	}
}

// bigValue is the size from which on Badger keeps a value in its value log at the latest, valueLogSize when that log is
// full, and collectEvery after how many bytes of such values it is worth a look.
const (
	bigValue     = 1 << 20
	valueLogSize = 16 << 20
	collectEvery = 64 << 20
)

// collect has Badger free value log files of which more than half is garbage.
// It does not find them before the tables that pointed there were compacted.
func (d *database) collect(g *memtable) error {
	if g.bytes < int64(d.threshold) {
		return nil
	}
	for _, c := range g.chains {
		for _, v := range c.versions {
			if len(v.value) >= d.threshold {
				d.big += int64(len(v.value))
			}
		}
	}
	if d.big < collectEvery {
		return nil
	}
	d.big = 0
	for {
		if err := d.allocateValueLog(valueLogSize); err != nil {
			return fmt.Errorf("store: collect value log: %w", err)
		}
		err := d.badger.RunValueLogGC(0.5)
		if errors.Is(err, badger.ErrNoRewrite) || errors.Is(err, badger.ErrRejected) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("store: collect value log: %w", err)
		}
	}
}

// entries calls each for what a commit writes before the ledger.
func (d *database) entries(g *memtable, trim []uint64, each func(entry) error) error {
	for _, end := range trim {
		if err := each(entry{place: historyKey(end), version: d.ledger + 1, gone: true}); err != nil {
			return err
		}
	}
	var ends []uint64
	err := cutStretches(g.past, func(stretch []past) error {
		last := &stretch[len(stretch)-1]
		var meta byte
		if last.endsWindow() || last == &g.past[len(g.past)-1] {
			meta, ends = metaWindowEnd, append(ends, last.index)
		}
		return each(d.stretchEntry(stretch, meta))
	})
	if err != nil {
		return err
	}
	for place, c := range g.chains {
		if err := pack(place, c.versions, ends, each); err != nil {
			return err
		}
	}
	return nil
}

// entry is an entry of Badger's.
type entry struct {
	place   string
	version uint64 // Badger's
	value   []byte
	meta    byte
	gone    bool
}

func versionEntry(place string, v version) entry {
	return entry{place: place, version: firstVersion + v.index, value: []byte(v.value), gone: v.gone}
}

func (e *entry) addTo(batch *badger.WriteBatch) error {
	if e.gone {
		return batch.DeleteAt([]byte(e.place), e.version)
	}
	return batch.SetEntryAt(badger.NewEntry([]byte(e.place), e.value).WithMeta(e.meta), e.version)
}
