package clientconn

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

const (
	// PieceBytes is how much a client must read within the write timeout.
	PieceBytes = 64 << 10

	// inTransit is how much of other streams may lie in buffers before a stream's bytes, so that the client
	// cannot ask for more of it.
	inTransit = 1 << 20

	// relayedTimeouts is for how many write timeouts a stream to one of our own proxies may wait in any case.
	relayedTimeouts = 60
)

// Turns tells a stream of HTTP/2 that is not read from one that waits its turn. The streams that may send share
// a connection evenly. So a stream is unread if the connection stands still, or if it has carried enough to give
// every stream a turn. The zero value is ready for use.
type Turns struct {
	Written atomic.Int64 // bytes that the connection has taken
	Streams atomic.Int64 // that are open

	// Relayed means that the client is a gateway or the relay. Its stream may wait for a turn on a slower
	// connection further on, and it ends the stream itself if that is not read.
	Relayed atomic.Bool

	// Backup means that the connection has carried a backup, whose reader may leave the whole socket unread while
	// it pauses. It stays set, because the last bytes are written after the call has ended.
	Backup atomic.Bool
}

// SocketTimeout returns how long a write to the connection may take.
func (t *Turns) SocketTimeout(writeTimeout time.Duration) time.Duration {
	if t.Backup.Load() {
		return route.BackupTimeouts * writeTimeout
	}
	return writeTimeout
}

// Wait is a write of at most PieceBytes to a stream.
type Wait struct {
	turns   *Turns
	timeout time.Duration
	unread  func()

	mu          sync.Mutex
	timer       *time.Timer // nil after End
	first, last int64       // Written at the beginning, and at the last check
	streams     int64       // the most that were seen
	checks      int
}

// Begin is called before a write to a stream. Until End, it checks after each timeout, and calls unread if the
// stream is not read.
func (t *Turns) Begin(timeout time.Duration, unread func()) *Wait {
	written := t.Written.Load()
	w := &Wait{turns: t, timeout: timeout, unread: unread, first: written, last: written, streams: t.Streams.Load()}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(timeout, w.check)
	return w
}

func (w *Wait) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer == nil {
		return
	}
	written := w.turns.Written.Load()
	moves := written-w.last >= PieceBytes
	w.last, w.streams, w.checks = written, max(w.streams, w.turns.Streams.Load()), w.checks+1
	passedOver := written-w.first > inTransit+w.streams*2*PieceBytes // a piece may be queued before this one
	if moves && (!passedOver || w.turns.Relayed.Load() && w.checks < relayedTimeouts) {
		w.timer.Reset(w.timeout)
	} else {
		w.unread()
	}
}

// End is called once, after the write. unread does not run after it returns.
func (w *Wait) End() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer.Stop()
	w.timer = nil
}
