package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// ErrClosed means that the store has been closed.
var ErrClosed = mvcc.ErrClosed

// Store is one replica of one group's key tree. Only one goroutine at a time may apply commands.
// All other methods are safe for concurrent use, also after Close, unless they say otherwise.
//
// Lock order: restoreMu or reclaimMu, the engine's flush lock, applyMu, the engine's other locks. So
// the holder of applyMu must not wait for a flush. Snapshot.mu is taken before mu.
type Store struct {
	opt    Options
	engine *mvcc.Engine[head]
	counts counts
	filter *historyFilter

	// applyMu is the engine's write lock, and guards the fields below.
	applyMu  sync.Mutex
	dedup    dedup
	digest   digest
	upcoming []uint64        // cached indexes of the events after the oldest; see nextEvent
	staged   []mvcc.Mutation // buffer that transactions reuse

	lock        *os.File       // lock on the directory, held until Close
	background  sync.WaitGroup // the sweeper, the compactor and the monitor
	sweeperWake chan struct{}
	closing     chan struct{}
	closeOnce   sync.Once
	closeErr    error

	reclaimMu sync.Mutex   // serializes Reclaim
	reclaimed reclaimState // of the last call that left nothing undone

	restoreMu sync.Mutex // serializes Restore
	seq       uint64     // number of the database in use

	mu        sync.Mutex
	snapshots map[*Snapshot]struct{} // open snapshots, which Close ends
}

// newStore returns a store without a database and without goroutines.
func newStore(o Options) *Store {
	s := &Store{
		opt:         o,
		filter:      newHistoryFilter(),
		sweeperWake: make(chan struct{}, 1),
		closing:     make(chan struct{}),
		snapshots:   map[*Snapshot]struct{}{},
	}
	s.engine = mvcc.New(mvcc.Config[head]{
		WriteLock:     &s.applyMu,
		Encode:        s.encodeCheckpoint,
		BeforeFlush:   o.Room,
		FlushInterval: o.FlushInterval,
		Memory:        mvcc.Memory(o.MemoryBytes),
		CacheBytes:    o.CacheBytes,
		IndexStride:   uint64(o.Groups),
		Logger:        o.Logger,
	})
	return s
}

// Open opens or creates the store in o.Dir and starts its background goroutines. The caller must
// replay the log entries after Applied.
//
// ErrDamaged means that a store exists but cannot be used. Other errors (directory in use, disk
// full, wrong group) say nothing about the data.
func Open(o Options) (_ *Store, err error) {
	o.setDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	s := newStore(o)
	if s.lock, err = openLock(o.Dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.lock.Close()
		}
	}()
	if !o.Rebuild {
		if err := checkCorruptMark(o.Dir); err != nil {
			return nil, err
		}
	}
	if err := s.openCurrent(); err != nil {
		return nil, err
	}
	if err := s.shrinkHistory(); err != nil {
		_ = s.engine.Close()
		return nil, err
	}
	s.engine.Start()
	s.background.Go(s.runMonitor)
	s.background.Go(s.runSweeper)
	s.background.Go(s.runCompactor)
	return s, nil
}

// openCurrent opens the database that CURRENT names, or makes the first one.
func (s *Store) openCurrent() error {
	seq, err := s.findDatabase()
	if errors.Is(err, errNoDatabase) {
		if s.opt.MustExist && !s.opt.Rebuild {
			return fmt.Errorf("store: %s holds no store any more: %w", s.opt.Dir, ErrDamaged)
		}
		seq, err = 1, s.createFirst()
	}
	if err != nil {
		return err
	}
	db, c, err := s.openDatabase(databaseDir(s.opt.Dir, seq), s.opt.dbOptions())
	if err != nil {
		return err
	}
	err = removeOthers(s.opt.Dir, seq)
	if err == nil {
		// An older release would skip log entries that it cannot decode. It must find the new
		// layout, and refuse to start, before the log has any such entry.
		err = db.UpgradeLayout(c.encode())
	}
	if err != nil {
		_ = db.Close()
		return err
	}
	s.seq = seq
	s.use(db, c)
	return nil
}

// createFirst creates the first database. CURRENT names it only when it is complete.
func (s *Store) createFirst() error {
	c := checkpoint{group: s.opt.Group, groups: s.opt.Groups}
	c.head.Frontier = s.opt.FirstIndex
	if err := mvcc.CreateDB(databaseDir(s.opt.Dir, 1), s.opt.dbOptions(), c.encode()); err != nil {
		return err
	}
	return writeCurrent(s.opt.Dir, 1)
}

// openDatabase opens a database of this group, and recovers it to its checkpoint.
func (s *Store) openDatabase(dir string, o mvcc.DBOptions) (*mvcc.DB, checkpoint, error) {
	db, record, err := mvcc.OpenDB(dir, o)
	if err != nil {
		return nil, checkpoint{}, err
	}
	c, err := decodeCheckpoint(record)
	switch {
	case err != nil:
		err = fmt.Errorf("store: %s: %w: %w", dir, err, ErrDamaged)
	case c.group != s.opt.Group || c.groups != s.opt.Groups:
		err = fmt.Errorf("store: %s is of group %d of %d, not of group %d of %d",
			dir, c.group, c.groups, s.opt.Group, s.opt.Groups)
	default:
		err = db.DropTornSegments(c.head.Frontier)
	}
	if err != nil {
		_ = db.Close()
		return nil, checkpoint{}, err
	}
	return db, c, nil
}

// use continues from a database and its checkpoint. No command or flush may be in progress.
func (s *Store) use(db *mvcc.DB, c checkpoint) {
	s.dedup, s.upcoming = c.dedup, nil
	s.engine.Use(db, mvcc.Checkpoint[head]{Head: c.head, Trimmed: c.trimmed, Record: c.encode()})
	s.wakeSweeper()
}

// Applied returns the position of the last log entry that is durable in the store.
func (s *Store) Applied() uint64 { return s.engine.Checkpoint().Head.RaftIndex }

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
	h := s.engine.Head()
	return h.RaftIndex, h.Frontier, h.hash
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
func (s *Store) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.shutDown() })
	return s.closeErr
}

func (s *Store) shutDown() error {
	close(s.closing)
	s.background.Wait()
	failure := s.engine.Stop()
	s.closeSnapshots()
	err := s.engine.Close()
	if errors.Is(err, ErrDamaged) { // the monitor is no longer there to notice it
		s.markCorrupt(err)
	}
	return errors.Join(failure, err, s.lock.Close())
}
