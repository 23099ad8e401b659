package archive

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// MaxLag is the longest time between the commit of a record and its Time, unless its piece is Behind.
const MaxLag = 5 * time.Second

const (
	promisedAge    = 10 * time.Second // a piece, a failed CatchUp and an upload fit into it
	roundEvery     = time.Second
	catchUpTimeout = 3 * time.Second
	sealEvery      = 5*time.Second - roundEvery/2 // every fifth round
	idleSealEvery  = time.Minute
	// A stop waits stopCatchUp for the quorum, and stopGrace in all.
	stopCatchUp = time.Second
	stopGrace   = 3 * time.Second
)

var errClockJump = errors.New("the clock was set")

// WriterConfig holds the settings of a Writer.
type WriterConfig struct {
	Member Member
	Target Target
	// Directory says that Target is a file system: its listings are free, and two saves of a name must not overlap.
	Directory  bool
	Interval   time.Duration // between two bases; must be positive
	Keep       int           // the archive reaches back Keep × Interval; must be positive
	Recipients agefile.Recipients
	Log        zerolog.Logger
}

// Writer keeps the archive of one member. One goroutine seals pieces in rounds. Three others save
// pieces, save a base, and remove old files, so that none of these waits for another.
type Writer struct {
	cfg           WriterConfig
	held          atomic.Int64 // see Tap
	full, sealed  wakeup.Signal
	based, failed wakeup.Signal // start the retention
	lastUpload    atomic.Int64  // the duration of the last small upload
	listCredit    atomic.Int64  // the bytes that checkFiles may list
	saving        sync.WaitGroup

	// Only the rounds use these.
	clock      clusterClock
	chain      *openChain // nil between two chains
	lastNumber uint64
	gapFrom    time.Time // when the open gap began; zero if there is none

	mu             sync.Mutex // only a Tap's lock is taken under it
	queue          []*sealedPiece
	savingBase     bool
	basePause      time.Duration // after the last base, if it failed
	noBaseTill     time.Time
	newestChain    Chain
	newestBase     Name
	safe, end      time.Time // see Status.Age and Status.End
	failures       uint64
	problems       [activities]error
	gaps           uint64
	recentGaps     []Span // by the monotonic clock
	lastLoss       time.Time
	retentionFails bool
}

// NewWriter returns a Writer that Run starts.
func NewWriter(c WriterConfig) *Writer {
	now := time.Now()
	return &Writer{cfg: c, full: wakeup.New(), sealed: wakeup.New(), based: wakeup.New(), failed: wakeup.New(), clock: clusterClock{start: now}, safe: now}
}

// Run archives until ctx ends, and then saves what is left. It gives up after a few seconds, even if a
// file system hangs. The member must stay open until Run returns.
func (w *Writer) Run(ctx context.Context) {
	uploads, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	lastSealed, done := make(chan struct{}), make(chan struct{})
	w.saving.Go(func() { w.savePieces(uploads, lastSealed) })
	w.saving.Go(func() { w.runRetention(ctx) })
	go func() {
		w.runRounds(ctx, uploads)
		close(lastSealed)
		w.saving.Wait()
		close(done)
	}()
	<-ctx.Done()
	select {
	case <-done:
		if w.Status().Age <= promisedAge {
			return
		}
	case <-time.After(stopGrace):
	}
	w.cfg.Log.Warn().Stringer("age", w.Status().Age.Round(time.Second)).Msg("the member stops before all of its archive is saved")
}

func (w *Writer) runRounds(ctx, uploads context.Context) {
	for ctx.Err() == nil {
		next, timeout := beat.Next(roundEvery), catchUpTimeout // no pause follows a slow round
		if w.chain != nil {
			timeout = max(timeout, MaxLag-time.Since(w.chain.confirmed)) // until then, a response avoids a gap
		}
		check := w.catchUp(ctx, timeout)
		if ctx.Err() != nil {
			break
		}
		w.round(ctx, uploads, check)
		select {
		case <-next:
		case <-w.full:
		case <-ctx.Done():
		}
	}
	if w.chain != nil {
		_ = w.collect(w.catchUp(uploads, stopCatchUp)) // the chain ends either way
		w.endChain()
	}
}

// quorumCheck is one call of Member.CatchUp.
type quorumCheck struct {
	began, ended time.Time
	ok           bool
}

func (w *Writer) catchUp(ctx context.Context, timeout time.Duration) quorumCheck {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	err := w.cfg.Member.CatchUp(ctx)
	return quorumCheck{began, time.Now(), err == nil}
}

// round collects the new records. It begins a chain or a base, and seals a piece, when they are due.
func (w *Writer) round(ctx, uploads context.Context, check quorumCheck) {
	w.mu.Lock()
	drained := len(w.queue) == 0
	mayBase := check.ok && drained && !w.savingBase && !time.Now().Before(w.noBaseTill)
	w.mu.Unlock()
	if w.chain == nil && (!mayBase || !w.beginChain(ctx, check)) {
		return
	}
	c := w.chain
	var base *pinnedBase
	if mayBase && c.isCurrent(check) && w.baseIsDue(c) {
		base = w.pin(c)
	}
	broken := w.collect(check)
	if since := time.Since(c.sealedAt); base != nil && broken == nil {
		w.startBase(uploads, base, w.seal())
	} else if c.pending.bytes >= fullPieceBytes || drained && (c.pending.urgent && since >= sealEvery || since >= idleSealEvery) {
		w.seal()
	}
	if base != nil && broken != nil {
		base.close()
	}
	if broken == nil && check.ok && w.clock.adjust(ctx, w.cfg.Member) {
		broken = errClockJump
	}
	if broken != nil {
		w.endChain()
		w.noteBreak(c, broken)
	} else if !c.pending.urgent {
		w.noteIdle(c)
	}
}

// beginChain reports whether it could. No process continues the chain of another.
func (w *Writer) beginChain(ctx context.Context, check quorumCheck) bool {
	id := w.cfg.Member.Chain()
	listing, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	earlier, err := listChains(listing, w.cfg.Target, id)
	if ctx.Err() != nil {
		return false
	}
	if w.report(savingPieces, err); err != nil {
		return false
	}
	for _, c := range earlier {
		w.lastNumber = max(w.lastNumber, c.Number)
	}
	w.lastNumber++
	id.Number, id.Nonce = w.lastNumber, rand.Uint64() //nolint:gosec // it is no secret
	w.clock.adjust(ctx, w.cfg.Member)
	if time.Since(check.began) > catchUpTimeout { // the check says too little about the base
		check = w.catchUp(ctx, catchUpTimeout)
	}
	if !check.ok {
		return false
	}
	now := w.clock.at(time.Now()).Truncate(time.Millisecond)
	tap := &Tap{held: &w.held, full: w.full}
	w.chain = &openChain{
		tap: tap, feed: w.cfg.Member.Follow(tap), confirmed: check.began, collectedAt: check.ended,
		next: Name{Chain: id, Seq: 1, From: now, To: now, Encrypted: len(w.cfg.Recipients) > 0},
	}
	w.endGap()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.newestChain = id
	return true
}

func (w *Writer) endChain() {
	w.seal()
	w.chain.feed.Close()
	w.chain.tap.Break(context.Canceled)
	late, _, _ := w.chain.tap.take()
	w.held.Add(-late.bytes)
	w.chain = nil
}
