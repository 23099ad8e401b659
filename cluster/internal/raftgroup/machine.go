package raftgroup

import (
	"context"
	"io"

	"github.com/witan-kv/witan/cluster/internal/groupclock"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store"
)

// Machine is a kind of state machine, with commands C and results R, and one replica of it.
type Machine[C, R any] struct {
	Store Store // the caller closes it, after raft has stopped
	Codec proposal.Codec[C]
	// Renewals is nil if no command extends a lease or a TTL.
	Renewals proposal.Renewals[C, R]

	// Apply applies the commands of one log entry, and appends a result for each. A client's mistake is
	// a result; an error halts the member.
	Apply func(raftIndex uint64, commands []C, results []R) ([]R, error)

	// Publish, if not nil, gets the results of applied entries before their proposers do. So a client
	// that has its response knows that the watchers on this member have the event. It must not keep
	// the slice.
	Publish func(results []R)
	// Restored, if not nil, is called when a snapshot has replaced the store's content.
	Restored func()

	// Droppable, if not nil, returns the highest index whose event may be dropped to free disk space.
	Droppable func(context.Context) uint64
	// LimitHistory, if not nil, is store.Store.LimitHistory.
	LimitHistory func(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error)
}

// Store is the part of a state machine that does not depend on its commands. The methods and their
// errors are those of store.Store.
type Store interface {
	groupclock.Source
	proposal.Backlog

	Applied() uint64
	Position() (index, raftIndex uint64)
	Digest() (raftIndex, index, hash uint64)
	Flush() error
	Failed() <-chan struct{}
	Err() error

	Lineage() string
	Snapshot() (Snapshot, error)
	Restore(r io.Reader, stop <-chan struct{}) error

	HistorySize() (events int, oldest uint64)
	CompactionBytes() int64
	Reclaim(store.ReclaimOptions) (dropped int, err error)
}

// Snapshot is a whole Store at one raft index. See store.Snapshot.
type Snapshot interface {
	WriteTo(w io.Writer, stop <-chan struct{}) error
	Close()
}
