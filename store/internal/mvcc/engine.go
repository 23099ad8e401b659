package mvcc

import (
	"errors"
	"math"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

var (
	// ErrCompacted means that the requested index is older than the history.
	ErrCompacted = errors.New("the versions of that index are no longer kept")
	// ErrClosed means that the engine has been stopped.
	ErrClosed = errors.New("store: closed")
)

// Config configures an [Engine].
type Config[H Head] struct {
	// WriteLock is the lock that the writer holds around Publish. The flusher takes it to switch
	// memtables, so everything that is published under one hold becomes durable together.
	WriteLock sync.Locker
	// Encode returns the record of a [Checkpoint]. It is called with WriteLock held.
	Encode func(head H, trimmed uint64) []byte
	// Journal, if not nil, returns what a flush does to the journal. It is called with WriteLock held.
	Journal func() JournalWrite
	// BeforeFlush, if not nil, may free disk space. It is called without WriteLock.
	BeforeFlush func()

	FlushInterval time.Duration // longest time between Publish and the start of its flush
	Memory        Memory        // determines the limit of the backlog
	CacheBytes    int64         // approximate size of the range cache and the node cache together
	IndexStride   uint64        // smallest distance between the indexes of two events
	Logger        zerolog.Logger
}

// Engine is a multi-version key-value store with one writer and many readers. Its methods are safe
// for concurrent use unless they say otherwise. The life cycle is New, Use, Start, Stop, Close; an
// engine that is only read needs neither Start nor Stop.
//
// Lock order: flushMu, Config.WriteLock, status.mu, layers.mu, DB.mu.
type Engine[H Head] struct {
	cfg    Config[H]
	layers layers
	head   H // guarded by layers.mu
	status status[H]

	maxBacklog int64 // unflushed bytes above which WaitForRoom blocks

	wake    chan struct{} // there is something to flush
	urgent  chan struct{} // flush without waiting for the interval
	stop    chan struct{}
	flusher sync.WaitGroup

	// flushMu is held for a whole flush, and guards the fields below.
	flushMu  sync.Mutex
	trimmed  uint64 // no history segment on disk ends below this index
	replaced []*DB  // earlier databases, which views may still read
}

// New returns an engine without a database. Call Use next.
func New[H Head](cfg Config[H]) *Engine[H] {
	e := &Engine[H]{
		cfg:        cfg,
		maxBacklog: cfg.Memory.maxBacklog(),
		wake:       make(chan struct{}, 1),
		urgent:     make(chan struct{}, 1),
		stop:       make(chan struct{}),
	}
	e.status.failed = make(chan struct{})
	e.status.changed.L = &e.status.mu
	return e
}

// Use makes the engine the owner of db, whose newest checkpoint is c. It must be called before
// Start or inside of Quiesce. Existing views continue to read the previous database, which is
// deleted when the last of them is released.
func (e *Engine[H]) Use(db *DB, c Checkpoint[H]) {
	l := &e.layers
	l.mu.Lock()
	old := l.db
	l.resetLocked(db, c.Head.bounds(), e.cfg.CacheBytes)
	e.head = c.Head
	v := l.viewLocked()
	l.mu.Unlock()
	if !db.inspect {
		v.preload(e.cfg.CacheBytes / 8)
	}

	e.trimmed = c.Trimmed
	e.status.advance(c, e.status.backlog.Load())
	if old != nil {
		e.replaced = append(e.replaced, old)
		old.retire(true)
	}
}

// Start starts the flusher.
func (e *Engine[H]) Start() { e.flusher.Go(e.runFlusher) }

// Stop flushes the backlog and stops the flusher. Afterwards new views fail with ErrClosed. It
// returns the engine's failure, if there was one, and must be called at most once.
func (e *Engine[H]) Stop() error {
	close(e.stop)
	e.flusher.Wait()
	err := e.Err()
	e.flushMu.Lock() // a concurrent Quiesce either completes before this point or fails
	defer e.flushMu.Unlock()
	e.status.close()
	e.layers.close()
	return err
}

// Close waits until all views are released, and closes the databases. It must be called once.
func (e *Engine[H]) Close() error {
	err := e.layers.db.Close()
	for _, db := range e.replaced {
		err = errors.Join(err, db.waitClosed())
	}
	return err
}

// Head returns the head that was published last.
func (e *Engine[H]) Head() H {
	e.layers.mu.RLock()
	defer e.layers.mu.RUnlock()
	return e.head
}

// DB returns the database in use. Unless the caller has a view of it or holds it, it may be closed at any time.
func (e *Engine[H]) DB() *DB {
	e.layers.mu.RLock()
	defer e.layers.mu.RUnlock()
	return e.layers.db
}

// Hold returns the database in use, which stays open until release is called, exactly once. Unlike a
// view it keeps no versions, so work that reads none does not keep Reclaim from freeing them. The error
// is ErrClosed.
func (e *Engine[H]) Hold() (db *DB, release func(), err error) {
	e.layers.mu.RLock()
	defer e.layers.mu.RUnlock()
	v, err := e.layers.pinLocked(math.MaxUint64)
	if err != nil {
		return nil, nil, err
	}
	return v.db, v.Release, nil
}

// Publish adds versions, makes them visible by replacing the head, and schedules a flush. The
// caller holds Config.WriteLock, and may reuse the slice. See [Memtable.Add] for the order.
func (e *Engine[H]) Publish(mutations []Mutation, head H) {
	l := &e.layers
	var grown int64
	// Readers ignore versions above their frontier, so the lock may be released in between.
	for ; len(mutations) > versionsPerLock; mutations = mutations[versionsPerLock:] {
		l.mu.Lock()
		grown += l.addLocked(mutations[:versionsPerLock])
		l.mu.Unlock()
	}
	l.mu.Lock()
	grown += l.addLocked(mutations)
	e.head, l.bounds = head, head.bounds()
	l.mu.Unlock()

	e.status.backlog.Add(grown)
	if e.Busy() {
		signal(e.urgent)
	}
	signal(e.wake)
}

// SetHead replaces the head without scheduling a flush. The caller holds Config.WriteLock.
func (e *Engine[H]) SetHead(head H) {
	e.layers.mu.Lock()
	defer e.layers.mu.Unlock()
	e.head, e.layers.bounds = head, head.bounds()
}

// View returns the current head and a view that can read at all indexes from low to the frontier.
// A low above the frontier stands for the frontier. The error is ErrCompacted or ErrClosed.
func (e *Engine[H]) View(low uint64) (View, H, error) {
	l := &e.layers
	l.mu.RLock()
	defer l.mu.RUnlock()
	if start := l.bounds.HistoryStart(); start > 0 && low < start-1 {
		return View{}, e.head, ErrCompacted
	}
	v, err := l.pinLocked(min(low, l.bounds.Frontier))
	return v, e.head, err
}

// HistoryView is like View for the lowest index that is kept. The error is ErrClosed.
func (e *Engine[H]) HistoryView() (View, H, error) {
	l := &e.layers
	l.mu.RLock()
	defer l.mu.RUnlock()
	v, err := l.pinLocked(l.bounds.Base())
	return v, e.head, err
}

// WriterView is a cheaper HistoryView for the holder of Config.WriteLock. The view pins nothing:
// it is valid only while that lock is held, and must not be released.
func (e *Engine[H]) WriterView() (View, H) {
	e.layers.mu.RLock()
	defer e.layers.mu.RUnlock()
	v := e.layers.viewLocked()
	v.writer = true
	return v, e.head
}

// CheckpointView returns the newest durable checkpoint, and a view from which its state can be
// exported. It waits for a running flush. The error is ErrClosed, or that of reading the journal.
func (e *Engine[H]) CheckpointView() (View, Checkpoint[H], error) {
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	c := e.Checkpoint()
	e.layers.mu.RLock()
	v, err := e.layers.pinLocked(c.Head.bounds().Base())
	e.layers.mu.RUnlock()
	if err != nil {
		return View{}, c, err
	}
	if c.Journal, err = v.db.Journal(); err != nil {
		v.Release()
	}
	return v, c, err
}
