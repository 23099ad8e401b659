package store

import (
	"fmt"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// write makes the versions of a generation durable, and removes the stretches of
// the history that end at the given indexes. Versions of one generation reach
// the disk in no particular order, so nothing is there for a reader after a
// crash until writeLedger has said so.
func (d *database) write(g *memtable, trim []uint64) error {
	w := d.guard.NewWriter()
	defer w.Cancel()
	if err := d.entries(g, trim, w.Add); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("store: write: %w", err)
	}
	return d.collect(g)
}

// collect has Badger free value log files of which more than half is garbage.
// It does not find them before the tables that pointed there were compacted.
func (d *database) collect(g *memtable) error {
	if g.bytes < int64(d.guard.ValueThreshold()) {
		return nil
	}
	var big int64
	for _, c := range g.chains {
		for _, v := range c.versions {
			if len(v.value) >= d.guard.ValueThreshold() {
				big += int64(len(v.value))
			}
		}
	}
	return d.guard.CollectValueLog(big)
}

// entries calls each for what a commit writes before the ledger.
func (d *database) entries(g *memtable, trim []uint64, each func(badgerguard.Entry) error) error {
	for _, end := range trim {
		if err := each(badgerguard.Entry{Key: historyKey(end), Version: d.ledger + 1, Delete: true}); err != nil {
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

func versionEntry(place string, v version) badgerguard.Entry {
	return badgerguard.Entry{Key: place, Version: firstVersion + v.index, Value: []byte(v.value), Delete: v.gone}
}
