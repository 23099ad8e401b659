package badgerguard

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
)

// ValueThreshold returns the size in bytes of the smallest value that goes to the value log.
func (d *DB) ValueThreshold() int { return d.threshold }

// collectEvery is the number of bytes written to the value log between garbage collections.
const collectEvery = 64 << 20

// CollectValueLog counts bytes that were written to the value log. After every 64 MiB it makes
// Badger rewrite the log files that are more than half garbage. Badger knows about garbage only
// after it has compacted the tables that pointed to it.
func (d *DB) CollectValueLog(written int64) error {
	d.uncollected += written
	if d.uncollected < collectEvery {
		return nil
	}
	d.uncollected = 0
	for {
		if rewritten, err := d.RewriteValueLog(0.5, math.MaxInt64); !rewritten {
			return err
		}
	}
}

// RewriteValueLog replaces the value log with the most garbage, if that is at least the given share
// of it and the rest takes at most room bytes. It reports whether it has done so.
func (d *DB) RewriteValueLog(share float64, room int64) (rewritten bool, err error) {
	file, garbage := d.worstValueLog()
	size := garbage + valueLogSize // if the file is gone, Badger chooses another
	if info, err := os.Stat(filepath.Join(d.dir, fmt.Sprintf("%06d.vlog", file))); err == nil {
		if size = info.Size(); float64(garbage) < share*float64(size) {
			return false, nil
		}
	}
	if garbage == 0 || size-garbage > room {
		return false, nil
	}
	if err := d.allocateValueLog(int(max(size-garbage, 0))); err != nil {
		return false, fmt.Errorf("store: collect value log: %w", err)
	}
	before := d.rewrites.Add(1) - 1
	err = d.Badger.RunValueLogGC(share)
	if errors.Is(err, badger.ErrNoRewrite) || errors.Is(err, badger.ErrRejected) {
		d.rewrites.Store(before)
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("store: collect value log: %w", err)
	}
	return true, nil
}
