// Package groupstore opens the store of a group in a member's data directory. It checks that
// the raft log continues the store, and rebuilds a damaged store from another member.
package groupstore

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/internal/testseam"
	"github.com/witan-kv/witan/store"
)

// flushInterval is how long a change may be in the raft log alone. A flush costs several syncs. A start after a crash
// applies the entries of that time again, and a salvage without the log loses them.
const flushInterval = 5 * time.Second

// Store is a state machine of any kind. The methods and their errors are those of store.Store.
type Store interface {
	Applied() uint64
	Lineage() string
	Restore(r io.Reader, stop <-chan struct{}) error
	CheckSnapshot(r io.Reader) (applied uint64, err error)
	ClearCorrupt() error
	Close() error
}

// Config describes the stores of one member.
type Config struct {
	DataDir      string
	Identity     *datadir.Identity
	EventHistory int          // events kept per group
	MemoryLimit  int64        // bytes for the whole process; 0 means no limit
	BeforeWrite  func()       // see datadir.DiskSpace; may be nil
	Headroom     func() int64 // see datadir.DiskSpace.Room; may be nil
	StoreRoom    func() int64 // see datadir.DiskSpace; may be nil
	Logger       zerolog.Logger

	// ReplaceOutdated makes OpenOrRebuild look for a newer and smaller store. It needs StoreRoom.
	ReplaceOutdated bool

	Lasting *store.LastingOptions // see store.Options
}

// Options returns the options of a group's store. That of an added group is alone in its key space.
// Each key space gets half of the memory.
func (c *Config) Options(group groupid.Entry) store.Options {
	o := store.Options{
		Dir:         datadir.StoreDir(c.DataDir, group),
		Groups:      1,
		History:     c.EventHistory,
		MemoryBytes: c.MemoryLimit / 2,
		Room:        c.BeforeWrite,
		Headroom:    c.Headroom,
		Logger:      c.Logger.With().Str("component", "store").Any("group", group.Label()).Logger(),

		FlushInterval: flushInterval,
	}
	if testseam.FlushOften {
		o.FlushInterval = store.DefaultFlushInterval
	}
	if group.Kind == groupid.TreeKind {
		o.Lasting = c.Lasting
		o.MemoryBytes /= int64(c.Identity.Groups)
		o.Group, o.Groups, o.FirstIndex = group.Number(), c.Identity.Groups, c.Identity.FirstIndex
	} else if id := c.Identity; id.Lineage != "" && !slices.Contains(id.Inherited, group.Kind) {
		o.FirstIndex = max(id.FirstIndex, firstGainedIndex)
	}
	return o
}

// firstGainedIndex is the least index at which a group begins that a restored or recovered cluster gains.
// The old cluster may have gained it too, after the backup, and its clients remember the indexes.
const firstGainedIndex = 1_000_000_000

// Existing returns the Options with which a store is created only before its replica's first start.
// Later, a missing store is store.ErrDamaged.
func (c *Config) Existing(r datadir.Replica) store.Options {
	o := c.Options(r.Entry)
	o.MustExist = r.Started
	return o
}

// CheckLog returns an error unless the raft log of a group continues its store. It must pass
// before an entry is applied. Dragonboat panics if the log starts after the store. If the log ends
// before the store, it silently skips new entries up to there (docs/internals/libraries.md §0.4).
//
// A store that is too old for its log is marked as corrupt, so that the next start rebuilds it.
func (c *Config) CheckLog(r datadir.Replica, st Store, log *raftlog.Log) error {
	return c.check(r, st, logExtent{exists: log.Exists, start: log.SnapshotApplied(), last: log.Last, hasStore: log.SnapshotHasStore})
}

// logExtent is what CheckLog needs to know of a raft log.
type logExtent struct {
	exists      bool
	start, last uint64      // the log continues a store that has applied from start to last
	hasStore    func() bool // its snapshot contains the store as of start
}

func (c *Config) check(r datadir.Replica, st Store, log logExtent) error {
	group, applied := r.Name(), st.Applied()
	if !log.exists {
		if applied > 0 {
			return fmt.Errorf("cluster: group %s: the raft log in %s is gone but the store is not; %s", group, c.DataDir, datadir.LossAdvice)
		}
		return nil
	}
	gap := applied < log.start && !log.hasStore()
	lacksInitialState := applied == 0 && log.start == 0 && st.Lineage() != r.Lineage
	if gap || lacksInitialState {
		reason := fmt.Sprintf("the store ends at log entry %d, the log begins after %d", applied, log.start)
		if err := store.MarkCorrupt(datadir.StoreDir(c.DataDir, r.Entry), reason); err != nil {
			return err
		}
		return fmt.Errorf("cluster: group %s: %s: what is in between only other members have; "+
			"start this member when another one runs, which gives it its store, or %s", group, reason, datadir.LossAdvice)
	}
	if err := st.ClearCorrupt(); err != nil {
		return err
	}
	if log.last < applied && c.Identity.Rebuilt[r.Number()] != applied {
		return fmt.Errorf("cluster: group %s: the raft log in %s ends at %d, behind the store at %d: the directory was rolled back or damaged; %s",
			group, c.DataDir, log.last, applied, datadir.LossAdvice)
	}
	return nil
}
