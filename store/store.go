package store

import (
	"context"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// ErrClosed means that the store has been closed.
var ErrClosed = mvcc.ErrClosed

// Store is one replica of one group's key tree. Only one goroutine at a time may apply commands.
// All other methods are safe for concurrent use, also after Close, unless they say otherwise.
type Store struct {
	opt    Options
	base   replicated.Base     // the database, and all that does not depend on the tree
	engine mvcc.Versions[head] // that of base
	counts counts
	filter *historyFilter

	// applyMu is the WriteLock of base, where the lock order is described. It guards the fields of this block.
	applyMu  *sync.Mutex
	sessions *replicated.Sessions
	digest   *replicated.Digest
	staged   []mvcc.Mutation // buffer that transactions reuse
	trimming trimArguments
	keeper   keeper

	sweeperWake chan struct{}
	closing     <-chan struct{} // base.Closing
}

// newStore returns a store without a database and without goroutines.
func newStore(o Options) (*Store, error) {
	o.setDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	s := &Store{opt: o, filter: newHistoryFilter(), sweeperWake: make(chan struct{}, 1)}
	base := replicated.New(o.base(), replicated.Machine[head]{
		Head:    func(h *head) *replicated.Head { return &h.Head },
		Encode:  encodeCheckpoint,
		Decode:  decodeCheckpoint,
		Resume:  s.resume,
		Journal: s.journal,
		NewLineage: func(h *head) {
			if o.FirstIndex > h.Frontier {
				h.renumber(o.FirstIndex)
			}
		},
		HistoryCut: func(h *head) { h.removals = h.removals.needed(h.Base()) },
		Sweeping:   func(h *head) any { return h.removals },
	})
	s.base, s.engine, s.closing = base, base.Engine, base.Closing()
	s.applyMu, s.sessions, s.digest = &base.WriteLock, &base.Sessions, &base.Digest
	return s, nil
}

// Open opens or creates the store in o.Dir and starts its background goroutines. The caller must
// replay the log entries after Applied.
//
// ErrDamaged means that a store exists but cannot be used. Other errors (directory in use, disk
// full, wrong group) say nothing about the data.
func Open(o Options) (*Store, error) {
	s, err := newStore(o)
	if err != nil {
		return nil, err
	}
	if err := s.base.Open(); err != nil {
		return nil, err
	}
	s.base.Go(s.runSweeper)
	if o.Headroom != nil && !o.Scratch {
		s.base.Go(func() { s.base.RunCollector(nil) })
	}
	if o.Lasting != nil && o.Lasting.Age > 0 {
		s.base.Go(s.runAging)
	}
	return s, nil
}

// resume continues from a database that was opened or restored.
func (s *Store) resume() error {
	s.wakeSweeper()
	if err := s.shrinkHistory(); err != nil {
		return err
	}
	return s.loadVersions()
}

// Applied returns the position of the last log entry that is durable in the store.
func (s *Store) Applied() uint64 { return s.base.Applied() }

// Frontier returns the group's current index. Every later event has a higher one.
func (s *Store) Frontier() uint64 { return s.engine.Head().Frontier }

// Position returns the frontier and the log position of the last command, durable or not.
func (s *Store) Position() (index, raftIndex uint64) {
	h := s.engine.Head()
	return h.Frontier, h.RaftIndex
}

// Clock returns the group clock in nanoseconds and how many nodes have a TTL.
// While there are none the clock need not run.
func (s *Store) Clock() (now int64, keys int) {
	h := s.engine.Head()
	return h.clock, h.withTTL
}

// Digest returns the running hash of everything applied up to the log
// position. Replicas with equal positions have equal hashes.
func (s *Store) Digest() (raftIndex, index, hash uint64) {
	s.applyMu.Lock() // each command of an entry publishes a head
	defer s.applyMu.Unlock()
	h := s.engine.Head()
	return h.RaftIndex, h.Frontier, h.Hash
}

// WaitForBacklog waits until little remains to be flushed, or returns the cause if ctx ends first.
// Call it before proposing a large command: a full backlog blocks small commands too.
func (s *Store) WaitForBacklog(ctx context.Context) error { return s.engine.WaitForBacklog(ctx) }

// Failed returns a channel that is closed when the store cannot be written or is found to be
// unreadable. Err returns the cause.
func (s *Store) Failed() <-chan struct{} { return s.engine.Failed() }

// Err returns why the store takes no more commands, ErrClosed after Close, or
// nil.
func (s *Store) Err() error { return s.engine.Err() }

// Flush returns when everything that was applied before the call is durable.
func (s *Store) Flush() error { return s.engine.Sync() }

// Close flushes, waits for readers and closes the database. Snapshots that are being written end
// with ErrClosed. Further calls return the same result.
func (s *Store) Close() error { return s.base.Close() }

// interrupted returns a function that reports ErrStopped once stop is closed, and ErrClosed once
// the store is closing.
func (s *Store) interrupted(stop <-chan struct{}) func() error { return s.base.Interrupted(stop) }

// checkEvery is the number of records between two checks for an interruption.
const checkEvery = 256
