// Package groupstore opens the store of a key group in a member's data directory. It checks that
// the raft log continues the store, and rebuilds a damaged store from another member.
package groupstore

import (
	"fmt"
	"io"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/store"
)

// Store is a state machine of any kind. The methods and their errors are those of store.Store.
type Store interface {
	Applied() uint64
	Lineage() string
	Restore(r io.Reader, stop <-chan struct{}) error
	ClearCorrupt() error
	Close() error
}

// Config describes the stores of one member.
type Config struct {
	DataDir      string
	Identity     *datadir.Identity
	EventHistory int          // events kept per group
	MemoryLimit  int64        // bytes for the whole process; 0 means no limit
	BeforeWrite  func()       // see datadir.Space; may be nil
	Headroom     func() int64 // see datadir.Space.Room; may be nil
	Logger       zerolog.Logger
}

// Options returns the options of a key group's store.
func (c *Config) Options(group int) store.Options {
	return store.Options{
		Dir:         datadir.GroupDir(c.DataDir, group),
		Group:       group,
		Groups:      c.Identity.Groups,
		FirstIndex:  c.Identity.FirstIndex,
		History:     c.EventHistory,
		MemoryBytes: c.MemoryLimit / int64(c.Identity.Groups),
		Room:        c.BeforeWrite,
		Headroom:    c.Headroom,
		Logger:      c.Logger.With().Str("component", "store").Int("group", group).Logger(),
	}
}

// Open opens the store of a key group. It creates the store only before the member's first start.
// Later, a missing store is store.ErrDamaged.
func (c *Config) Open(group int) (*store.Store, error) { return store.Open(c.existing(group)) }

// existing returns the Options with which a store is first tried.
func (c *Config) existing(group int) store.Options {
	o := c.Options(group)
	o.MustExist = c.Identity.Started
	return o
}

// CheckLog returns an error unless the raft log of a key group continues its store. It must pass
// before an entry is applied. Dragonboat panics if the log starts after the store. If the log ends
// before the store, it silently skips new entries up to there (docs/internals/libraries.md §0.4).
//
// A store that is too old for its log is marked as corrupt, so that the next start rebuilds it.
func (c *Config) CheckLog(group int, st Store, log *raftlog.Log) error {
	return c.check(group, st, logExtent{exists: log.Exists, start: log.SnapshotApplied(), last: log.Last, hasStore: log.SnapshotHasStore})
}

// logExtent is what CheckLog needs to know of a raft log.
type logExtent struct {
	exists      bool
	start, last uint64      // the log continues a store that has applied from start to last
	hasStore    func() bool // its snapshot contains the store as of start
}

func (c *Config) check(group int, st Store, log logExtent) error {
	applied := st.Applied()
	if !log.exists {
		if applied > 0 {
			return fmt.Errorf("cluster: group %d: the raft log in %s is gone but the store is not; %s", group, c.DataDir, datadir.LossAdvice)
		}
		return nil
	}
	gap := applied < log.start && !log.hasStore()
	lacksInitialState := applied == 0 && log.start == 0 && st.Lineage() != c.Identity.Lineage
	if gap || lacksInitialState {
		reason := fmt.Sprintf("the store ends at log entry %d, the log begins after %d", applied, log.start)
		if err := store.MarkCorrupt(datadir.GroupDir(c.DataDir, group), reason); err != nil {
			return err
		}
		return fmt.Errorf("cluster: group %d: %s: what is in between only other members have; "+
			"start this member when another one runs, which gives it its store, or %s", group, reason, datadir.LossAdvice)
	}
	if err := st.ClearCorrupt(); err != nil {
		return err
	}
	if log.last < applied && c.Identity.Rebuilt[group] != applied {
		return fmt.Errorf("cluster: group %d: the raft log in %s ends at %d, behind the store at %d: the directory was rolled back or damaged; %s",
			group, c.DataDir, log.last, applied, datadir.LossAdvice)
	}
	return nil
}
