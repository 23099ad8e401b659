package flat

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// Store is one replica of the v3 key space. Only one goroutine at a time may apply commands. All other
// methods are safe for concurrent use, also after Close. Those that store.Store has too mean the same.
//
// Lock order: applyMu, leases.mu, the engine's other locks.
type Store struct {
	base   replicated.Base
	engine mvcc.Versions[head] // that of base
	limits limits

	leases leaseTable
	counts countIndex
	rests  countCache
	events eventIndex

	largeRevision int // see largeRevisionBytes

	// applyMu is the WriteLock of base. It guards the fields of this block.
	applyMu  *sync.Mutex
	sessions *replicated.Sessions
	digest   *replicated.Digest
	tx       txn // reused by every command

	wantPrevious atomic.Bool
	compacted    chan struct{}              // ready after a compaction
	reclaimTurn  atomic.Pointer[func() int] // see SetReclaimTurn
}

// limits bounds the work of one command. Only tests change them.
type limits struct {
	events  int // of a command, above which its Result has none
	purge   int // keys from which a deletion is published as one list
	expired int // leases, and keys, after which a clock advance stops
	list    int // bytes of a list of changes that a record of the history holds itself
	piece   int // bytes of a value or of a list under one key
	deleted int // bytes of the cover of a Trim, which every checkpoint repeats

	span   int64 // bytes of the count index for each key
	recent int64 // bytes of the changes that the count index remembers

	missed     int   // changes of other keys after which a page of the history sorts a block
	block      int64 // revisions of a block
	batch      int   // changes whose versions a page reads together
	blockBytes int   // of sorted changes, after which a block takes no further revision
}

// Changing expired or list changes the results of commands, and changing piece the layout. Either needs
// a new format.
var defaultLimits = limits{
	events: 1024, purge: 1024, expired: 1024, list: 16 << 10, piece: 4 << 20, deleted: 3 << 10,
	span: 1, recent: 1 << 20, missed: 64, block: 2048, blockBytes: 1 << 20, batch: 64,
}

func baseOptions(o store.Options) replicated.Options {
	return replicated.Options{
		Dir: o.Dir, Groups: 1, FirstIndex: max(o.FirstIndex, 1), ValueThreshold: valueThreshold,
		MustExist: o.MustExist, Rebuild: o.Rebuild, QuickOpen: true,
		FlushInterval: o.FlushInterval, CacheBytes: o.CacheBytes, MemoryBytes: o.MemoryBytes, Scratch: o.Scratch,
		Logger: o.Logger, Room: o.Room, Headroom: o.Headroom,
	}
}

// newStore returns a store without a database and without goroutines.
func newStore(o store.Options, l limits) (*Store, error) {
	options := baseOptions(o)
	if err := options.Validate(); err != nil {
		return nil, err
	}
	s := &Store{limits: l, largeRevision: largeRevisionBytes(o.MemoryBytes), compacted: make(chan struct{}, 1)}
	base := replicated.New(options, replicated.Machine[head]{
		Head:    func(h *head) *replicated.Head { return &h.Head },
		Encode:  encodeCheckpoint,
		Decode:  decodeCheckpoint,
		Journal: s.leases.journal,
		Created: (*head).created,
		NewLineage: func(h *head) {
			if o.FirstIndex > h.Frontier {
				h.startAt(o.FirstIndex)
			} else {
				h.startAt(h.Frontier + lineageGap)
			}
		},
		Resume: s.resume,
	})
	s.base, s.engine = base, base.Engine
	s.applyMu, s.sessions, s.digest = &base.WriteLock, &base.Sessions, &base.Digest
	return s, nil
}

// Open opens or creates the store in o.Dir. The caller must replay the log entries after Applied. Errors
// are those of store.Open.
//
// A new store is at revision 1, or at o.FirstIndex, which then counts as compacted. o.Group, o.Groups and
// o.History are ignored.
func Open(o store.Options) (*Store, error) { return open(o, defaultLimits) }

func open(o store.Options, l limits) (*Store, error) {
	s, err := newStore(o, l)
	if err != nil {
		return nil, err
	}
	if err := s.base.Open(); err != nil {
		return nil, err
	}
	freed := s.engine.Head().freed
	s.base.Go(func() { s.runReclaimer(freed) })
	if o.Headroom != nil && !o.Scratch { // for the garbage that the reclaimer leaves after a crash, or beside an open view
		s.base.Go(func() { s.base.RunCollector(s.neededBytes) })
	}
	return s, nil
}

// resume continues from a database that was opened or restored.
func (s *Store) resume() error {
	h := s.engine.Head()
	s.counts.reset(s.engine.DB(), &h, &s.limits)
	s.rests.clear()
	journal, err := s.engine.DB().Journal()
	if err != nil {
		return err
	}
	return s.leases.load(journal, h.leases)
}

// Stats is the size of a Store. It is equal on all members at one position of the log.
type Stats struct {
	Revision, Compacted int64 // as the methods of those names return them
	Keys, Leases        int64
	LiveBytes           int64 // about what the present keys and leases take, uncompressed
	HistoryBytes        int64 // about what a compaction at Revision would free
}

// Stats returns the present size. It reads no disk.
func (s *Store) Stats() Stats {
	h := s.engine.Head()
	return Stats{
		Revision: h.revision(), Compacted: h.compacted(), Keys: h.keys, Leases: h.leases.count,
		LiveBytes: h.live + h.leases.count*entryOverhead, HistoryBytes: int64(h.retired - h.freed),
	}
}

// Revision returns the present revision.
func (s *Store) Revision() int64 { return int64(s.engine.Head().Frontier) }

// Empty reports whether there is neither a key nor a lease.
func (s *Store) Empty() bool {
	h := s.engine.Head()
	return h.empty()
}

// Applied returns the position of the last log entry that is durable in the store.
func (s *Store) Applied() uint64 { return s.base.Applied() }

// Position returns the revision and the log position of the last command, durable or not.
func (s *Store) Position() (revision, raftIndex uint64) {
	h := s.engine.Head()
	return h.Frontier, h.RaftIndex
}

// Digest returns the running hash of everything applied up to the log position. Replicas with equal
// positions have equal hashes.
func (s *Store) Digest() (raftIndex, revision, hash uint64) {
	s.applyMu.Lock() // an entry may publish several heads
	defer s.applyMu.Unlock()
	h := s.engine.Head()
	return h.RaftIndex, h.Frontier, h.Hash
}

// WaitForBacklog waits until little remains to be flushed, or returns the cause if ctx ends first.
func (s *Store) WaitForBacklog(ctx context.Context) error { return s.engine.WaitForBacklog(ctx) }

// Failed returns a channel that is closed when the store cannot be written or is found to be unreadable.
func (s *Store) Failed() <-chan struct{} { return s.engine.Failed() }

// Err returns why the store takes no more commands, store.ErrClosed after Close, or nil.
func (s *Store) Err() error { return s.engine.Err() }

// Flush returns when everything that was applied before the call is durable.
func (s *Store) Flush() error { return s.engine.Sync() }

// Close flushes, waits for readers and closes the database. Further calls return the same result.
func (s *Store) Close() error { return s.base.Close() }

// ClearCorrupt undoes store.MarkCorrupt after the store has been rebuilt.
func (s *Store) ClearCorrupt() error { return s.base.ClearCorrupt() }

// Lineage identifies the initial state, to which the raft log is applied. It is "" for an empty one.
func (s *Store) Lineage() string { return s.base.Lineage() }

// lineageGap is more revisions than a recovered member can have missed.
const lineageGap = 1_000_000_000

// StartLineage makes the present keys and leases the initial state of a new raft log. Clients may have
// seen later revisions, so it raises the revision to Options.FirstIndex, or by a billion if that is not
// higher, and compacts there. It does nothing if the store has that lineage already, and must not run
// concurrently with ApplyEntry.
func (s *Store) StartLineage(lineage string) error { return s.base.StartLineage(lineage) }

// Snapshot is the whole store at one raft index. See store.Snapshot.
type Snapshot struct{ base *replicated.Snapshot }

// Snapshot flushes the store and returns a snapshot of all commands applied before the call. The caller
// must close it.
func (s *Store) Snapshot() (*Snapshot, error) {
	snap, err := s.base.Snapshot()
	if err != nil {
		return nil, err
	}
	return &Snapshot{snap}, nil
}

// WriteTo writes the snapshot in the format that Restore reads.
func (snap *Snapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	return snap.base.WriteTo(w, stop)
}

// Close waits for a running WriteTo and releases the snapshot. It may be called more than once.
func (snap *Snapshot) Close() { snap.base.Close() }

// Restore durably replaces the content of the store with the snapshot in r. It must not run concurrently
// with ApplyEntry.
func (s *Store) Restore(r io.Reader, stop <-chan struct{}) error { return s.base.Restore(r, stop) }

// CheckSnapshot verifies the snapshot in r, and returns what Applied would after Restore. It changes nothing.
func (s *Store) CheckSnapshot(r io.Reader) (applied uint64, err error) {
	return s.base.CheckSnapshot(r)
}
