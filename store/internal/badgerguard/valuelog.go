package badgerguard

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// A large value is appended to a value log, and the tables hold only a pointer to it. So compactions
// do not rewrite it, but they do not free it either: they count the garbage of each log. This file
// decides when a log is replaced by a copy of its live values, and rewrite.go does that.

// valueLogs is the writer's knowledge of the value logs.
type valueLogs struct {
	active    valueLog // the one that is being written, or an earlier one after which none is deleted
	unrotated int64    // bytes of the values whose pointers may still be in the memtable
	rotateAt  int64    // CollectValueLog ends the memtable when unrotated reaches this
	// Badger does not sync its counts of garbage, and resets one before it deletes the log. So the
	// logs that were found at Open are counted again.
	uncounted []valueLog
	// Logs that must not be rewritten: they wait for their deletion, or Badger cannot read them to
	// their end and would drop the rest.
	excluded map[valueLog]bool
	// The active memtable has no pointers into the logs before this one.
	firstInMemtable valueLog
	// Logs whose rewrite waits until a table has left level 0; see pointsFromLevelZero.
	deferred map[valueLog]uint64
	// Bytes that the running rewrite may write into the next log, which Badger then creates.
	overflow atomic.Int64
}

// valueLog is the number of a value log.
type valueLog uint32

func (l valueLog) path(dir string) string { return filepath.Join(dir, fmt.Sprintf("%06d.vlog", l)) }

// listValueLogs returns the value logs of an open database: the complete ones, oldest first, and the
// one that is being written.
func listValueLogs(dir string) (closed []valueLog, active valueLog, err error) {
	paths, err := dirglob.Glob(dir, "*.vlog")
	for _, path := range paths {
		if n, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(path), ".vlog"), 10, 32); err == nil {
			closed, active = append(closed, valueLog(n)), max(active, valueLog(n))
		}
	}
	slices.Sort(closed)
	return closed[:max(len(closed), 1)-1], active, err
}

const (
	// Pointers are so small that a memtable would take gigabytes of values to fill, and their garbage
	// would not be counted until then. It is ended after a share of all value logs instead. Level 0
	// has four tables, so about a quarter of the logs is garbage that nobody knows of yet.
	rotationsPerDatabase = 16
	// rewritesPerCall bounds how long CollectValueLog delays the writer. Each frees half a log or more.
	rewritesPerCall = 2
)

// CollectValueLog frees the value logs that are mostly garbage, a few at a time. The writer
// calls it after its writes. With nothing to do it does not touch the disk.
func (d *DB) CollectValueLog() error {
	if d.values.unrotated >= d.values.rotateAt {
		if err := d.releasePointers(); err != nil {
			return fmt.Errorf("store: collect value log: %w", err)
		}
	}
	for range rewritesPerCall {
		if _, most := d.garbageCounts().MaxDiscard(); most < d.Badger.Opts().ValueLogFileSize/2 {
			break
		}
		share, err := d.dueShare()
		if err != nil {
			return fmt.Errorf("store: collect value log: %w", err)
		}
		if rewritten, err := d.RewriteValueLog(share, d.headroom()); !rewritten {
			return err
		}
	}
	return nil
}

// dueShare returns the share of garbage from which a log is rewritten. The rest of a log often
// becomes garbage soon, so half of it is copied only if a third of all logs is garbage.
func (d *DB) dueShare() (float64, error) {
	closed, _, err := listValueLogs(d.dir)
	counts := d.garbageCounts()
	var garbage int64
	for _, log := range closed {
		garbage += counts.Update(uint32(log), 0) // 0 only reads
	}
	if 3*garbage >= int64(len(closed))*d.Badger.Opts().ValueLogFileSize {
		return 0.5, err
	}
	return 0.9, err
}

// releasePointers sends the pointers of the memtable on their way to the compactions. It also
// counts one of the uncounted logs.
func (d *DB) releasePointers() error {
	closed, _, err := listValueLogs(d.dir)
	if err != nil {
		return err
	}
	d.values.unrotated = 0
	d.values.rotateAt = d.Badger.Opts().ValueLogFileSize * int64(max(len(closed)/rotationsPerDatabase, 1))
	if _, err := d.rotate(d.headroom(), false); err != nil {
		return err
	}
	_, err = d.RecountValueLog()
	return err
}

// RecountValueLog corrects the count of garbage of one value log from before Open. It reports
// whether there are more of them.
func (d *DB) RecountValueLog() (more bool, err error) {
	v := &d.values
	if len(v.uncounted) == 0 {
		return false, nil
	}
	log := v.uncounted[0]
	if v.uncounted = v.uncounted[1:]; !v.excluded[log] {
		_, err = d.survey(log)
	}
	return len(v.uncounted) > 0, err
}

// RewriteValueLog replaces the value log with the highest share of garbage, among those that have
// at least the given share and whose rest takes at most room bytes. It reports whether there was one.
func (d *DB) RewriteValueLog(share float64, room int64) (rewritten bool, err error) {
	closed, active, err := listValueLogs(d.dir)
	if err != nil {
		return false, fmt.Errorf("store: collect value log: %w", err)
	}
	maps.DeleteFunc(d.values.excluded, func(log valueLog, _ bool) bool { return !slices.Contains(closed, log) })
	// A compaction also counts the old pointers into a log that is gone.
	if log, _ := d.garbageCounts().MaxDiscard(); valueLog(log) != active && !slices.Contains(closed, valueLog(log)) {
		d.setGarbage(valueLog(log), 0)
	}
	for _, log := range d.worstFirst(closed, share, room) {
		if d.mustWait(log) {
			continue
		}
		s, err := d.survey(log)
		if err != nil {
			return false, err
		}
		if s == nil || !s.worthRewriting(share, room) || d.pointsFromLevelZero(log, s) {
			continue
		}
		if err := d.rewrite(log, s); err != nil {
			return false, fmt.Errorf("store: collect value log: %w", err)
		}
		return true, nil
	}
	return false, nil
}

// logUsage is the size of a value log and the part of it that is needed, in bytes.
type logUsage struct{ size, live int64 }

func (u logUsage) garbageShare() float64 { return 1 - float64(u.live)/float64(max(u.size, 1)) }

func (u logUsage) worthRewriting(share float64, room int64) bool {
	return u.garbageShare() >= share && u.live <= max(room, 0)
}

// worstFirst returns the logs that Badger's counts make worth rewriting, by their share of garbage.
func (d *DB) worstFirst(logs []valueLog, share float64, room int64) (worth []valueLog) {
	counts, shares := d.garbageCounts(), map[valueLog]float64{}
	for _, log := range logs {
		garbage := counts.Update(uint32(log), 0)
		if d.values.excluded[log] {
			d.setGarbage(log, 0) // or it would look like work for ever
		}
		if garbage == 0 || d.values.excluded[log] {
			continue
		}
		info, err := os.Stat(log.path(d.dir))
		if err != nil {
			continue // reads will notice
		}
		if u := (logUsage{info.Size(), info.Size() - logHeader - garbage}); u.worthRewriting(share, room) {
			worth, shares[log] = append(worth, log), u.garbageShare()
		}
	}
	slices.SortStableFunc(worth, func(a, b valueLog) int { return cmp.Compare(shares[b], shares[a]) })
	return worth
}
