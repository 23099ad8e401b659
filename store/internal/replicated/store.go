package replicated

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Store is the database of one replica. H is the head of its state machine. All methods are safe for
// concurrent use, also after Close, unless they say otherwise.
//
// Lock order: restoreMu or reclaiming, the engine's flush lock, WriteLock, the engine's other locks. So
// the holder of WriteLock must not wait for a flush. Snapshot.mu is taken before snapshots.mu.
type Store[H AnyHead] struct {
	// Engine holds the versions. The machine reads and publishes; its life cycle is the Store's.
	Engine *mvcc.Engine[H]

	// WriteLock is the engine's write lock, and guards the fields below.
	WriteLock sync.Mutex
	Sessions  Sessions
	Digest    Digest
	upcoming  []uint64 // cached indexes of the events after the oldest; see nextEvent

	opt     Options
	machine Machine[H]

	lock       *durable.LockedFile // lock on the directory, held until Close
	background sync.WaitGroup      // see Go
	changed    chan struct{}       // ready when the monitor has seen a new head; for the compactor
	closing    chan struct{}
	closeOnce  sync.Once
	closeErr   error

	reclaiming chan struct{} // serializes Reclaim and LimitHistory; a sync.Mutex would stop the fake clock of a test
	reclaimed  reclaimState  // of the last call that left nothing undone
	measured   measurement[H]

	sizes atomic.Pointer[Sizes] // nil before the first scan

	restoreMu sync.Mutex // serializes Restore
	seq       uint64     // number of the database in use

	snapshots openSnapshots
}

// New returns a store without a database and without goroutines. Call Open or Inspect next.
func New[H AnyHead](o Options, m Machine[H]) *Store[H] {
	o.setDefaults()
	s := &Store[H]{opt: o, machine: m, changed: make(chan struct{}, 1), closing: make(chan struct{}), reclaiming: make(chan struct{}, 1)}
	s.Engine = mvcc.New(mvcc.Config[H]{
		WriteLock:     &s.WriteLock,
		Encode:        s.encodeCheckpoint,
		Journal:       m.Journal,
		BeforeFlush:   o.Room,
		FlushInterval: o.FlushInterval,
		Memory:        mvcc.Memory(o.MemoryBytes),
		CacheBytes:    o.CacheBytes,
		IndexStride:   uint64(o.Groups),
		Logger:        o.Logger,
	})
	return s
}

// encodeCheckpoint returns the checkpoint record for a flush. The caller holds WriteLock.
func (s *Store[H]) encodeCheckpoint(h H, trimmed uint64) []byte {
	return s.machine.Encode(&Checkpoint[H]{Group: s.opt.Group, Groups: s.opt.Groups, Head: h, Trimmed: trimmed, Sessions: s.Sessions})
}

// Open opens or creates the database and starts the background goroutines. The caller must replay
// the log entries after Applied.
//
// ErrDamaged means that a store exists but cannot be used. Other errors (directory in use, disk
// full, wrong group) say nothing about the data.
func (s *Store[H]) Open() (err error) {
	o := &s.opt
	if s.lock, err = openLock(o.Dir); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = s.lock.Close()
		}
	}()
	if !o.Rebuild {
		if err := checkCorruptMark(o.Dir); err != nil {
			return err
		}
	}
	if err := s.openCurrent(); err != nil {
		return err
	}
	if err := s.resume(); err != nil {
		_ = s.Engine.Close()
		return err
	}
	s.Engine.Start()
	s.Go(s.runMonitor)
	if s.opt.Scratch {
		s.Go(s.releasePages)
	}
	s.Go(s.runCompactor)
	return nil
}

// openCurrent opens the database that CURRENT names, or makes the first one.
func (s *Store[H]) openCurrent() error {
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
		if found, current := db.Layout(); found != current {
			s.opt.Logger.Warn().Int("layout", found).Int("new", current).
				Msg("the store is converted to a newer layout; the release that wrote it will refuse it, and going back needs a backup")
		}
		// An older release would skip log entries that it cannot decode. It must find the new
		// layout, and refuse to start, before the log has any such entry.
		err = db.UpgradeLayout(s.machine.Encode(&c))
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
func (s *Store[H]) createFirst() error {
	c := Checkpoint[H]{Group: s.opt.Group, Groups: s.opt.Groups}
	s.machine.Head(&c.Head).Frontier = s.opt.FirstIndex
	if s.machine.Created != nil {
		s.machine.Created(&c.Head)
	}
	if err := mvcc.CreateDB(databaseDir(s.opt.Dir, 1), s.opt.dbOptions(), s.machine.Encode(&c)); err != nil {
		return err
	}
	return writeCurrent(s.opt.Dir, 1)
}

// openDatabase opens a database of this group, and recovers it to its checkpoint.
func (s *Store[H]) openDatabase(dir string, o mvcc.DBOptions) (*mvcc.DB, Checkpoint[H], error) {
	db, record, err := mvcc.OpenDB(dir, o)
	if err != nil {
		return nil, Checkpoint[H]{}, err
	}
	c, err := s.machine.decode(record)
	switch {
	case err != nil:
		err = fmt.Errorf("store: %s: %w: %w", dir, err, ErrDamaged)
	case c.Group != s.opt.Group || c.Groups != s.opt.Groups:
		err = fmt.Errorf("store: %s is of group %d of %d, not of group %d of %d",
			dir, c.Group, c.Groups, s.opt.Group, s.opt.Groups)
	default:
		if err = db.VerifyValues(c.Head.base().Bounds); err == nil {
			err = db.DropTornSegments(c.Head.base().Frontier)
		}
	}
	if err != nil {
		_ = db.Close()
		return nil, Checkpoint[H]{}, err
	}
	return db, c, nil
}

// use continues from a database and its checkpoint. No command or flush may be in progress.
func (s *Store[H]) use(db *mvcc.DB, c Checkpoint[H]) {
	s.Sessions, s.upcoming = c.Sessions, nil
	s.Engine.Use(db, mvcc.Checkpoint[H]{Head: c.Head, Trimmed: c.Trimmed, Record: s.machine.Encode(&c)})
}

// resume lets the machine continue from the database that was put in use.
func (s *Store[H]) resume() error {
	if s.machine.Resume == nil {
		return nil
	}
	return s.machine.Resume()
}

// Applied returns the position of the last log entry that is durable in the store.
func (s *Store[H]) Applied() uint64 { return s.Engine.Checkpoint().Head.base().RaftIndex }

// Go runs background work of the machine, which must end when Closing is closed. Close waits for it.
func (s *Store[H]) Go(work func()) { s.background.Go(work) }

// Closing returns a channel that is closed when Close begins.
func (s *Store[H]) Closing() <-chan struct{} { return s.closing }

// ErrStopped means that the caller has stopped a snapshot, a restore or a backup.
var ErrStopped = errors.New("store: stopped")

// Interrupted returns a function that reports ErrStopped once stop is closed, and ErrClosed once
// the store is closing.
func (s *Store[H]) Interrupted(stop <-chan struct{}) func() error {
	return func() error {
		select {
		case <-stop:
			return ErrStopped
		case <-s.closing:
			return mvcc.ErrClosed
		default:
			return nil
		}
	}
}

// Close flushes, waits for readers and closes the database. Snapshots that are being written end
// with ErrClosed. Further calls return the same result.
func (s *Store[H]) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.shutDown() })
	return s.closeErr
}

func (s *Store[H]) shutDown() error {
	close(s.closing)
	s.background.Wait()
	failure := s.Engine.Stop()
	s.snapshots.closeAll()
	err := s.Engine.Close()
	if errors.Is(err, ErrDamaged) { // the monitor is no longer there to notice it
		s.markCorrupt(err)
	}
	return errors.Join(failure, err, s.lock.Close())
}
