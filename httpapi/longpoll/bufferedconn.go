package longpoll

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// replay is a connection as net/http has it: one of which something has been
// read already. It spares what net/http does for every request and needs for few.
//
// Reading ahead: while a request is served, net/http reads one byte in a goroutine, to
// notice a client that leaves, and breaks that off before it answers: a system
// call, two changes of a deadline and two of goroutines. Here a request that
// waits long is a watch, and that one waits in the lot or calls OnDisconnect. So
// the first read of a single byte after anything else finds nothing, and has no
// error either, with which net/http is content; who asks again is not that goroutine and waits.
// Of a PUT over 64 connections that is a tenth of the server's CPU.
//
// Deadlines: half a dozen for every request, nearly all later than the one before, and
// most while nobody reads. The runtime's timer is set to one of them when somebody
// does, and moved when it has run out.
type replay struct {
	net.Conn
	direct  directIO
	early   []byte
	asked   atomic.Bool // for a single byte at last
	ahead   sync.Mutex  // held by who reads while a handler may run: net/http or OnDisconnect
	lengths httpserver.Lengths

	writeTimeout time.Duration // of writes without a deadline; 0 means none

	mu       sync.Mutex
	deadline time.Time // of reads, or zero
	timer    time.Time // when the runtime ends them, or zero
	reading  bool      // Invariant: then the timer is not set to later than the deadline
	limited  bool      // writes have a deadline
	writeBy  time.Time // if not, when the runtime ends them; or zero
}

// Lengths is for httpserver, which refuses requests that tell their length twice.
func (r *replay) Lengths() *httpserver.Lengths { return &r.lengths }

func (r *replay) Read(p []byte) (int, error) {
	if len(p) == 1 {
		if !r.asked.Swap(true) || !r.ahead.TryLock() {
			return 0, nil
		}
		defer r.ahead.Unlock()
	}
	r.asked.Store(false)
	if len(r.early) == 0 {
		n, err := r.readInTime(p)
		r.lengths.See(p[:n])
		return n, err
	}
	n := copy(p, r.early)
	r.lengths.See(p[:n])
	if r.early = r.early[n:]; len(r.early) == 0 {
		r.early = nil
	}
	return n, nil
}

func (r *replay) readInTime(p []byte) (int, error) {
	for {
		if err := r.begin(); err != nil {
			return 0, err
		}
		n, err := r.direct.read(r.Conn, p)
		if again := r.end(n == 0 && errors.Is(err, os.ErrDeadlineExceeded)); !again {
			return n, err
		}
	}
}

func (r *replay) begin() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reading = true
	return r.setTimerLocked()
}

// end reports whether the timer has run out before the deadline has come.
func (r *replay) end(ranOut bool) (again bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reading = false
	if !ranOut || r.timer.Equal(r.deadline) {
		return false
	}
	r.timer = r.deadline
	return r.Conn.SetReadDeadline(r.deadline) == nil
}

// setTimerLocked sees to it that a read ends at the deadline, or before.
func (r *replay) setTimerLocked() error {
	if r.deadline.IsZero() || !r.timer.IsZero() && !r.deadline.Before(r.timer) {
		return nil
	}
	r.timer = r.deadline
	return r.Conn.SetReadDeadline(r.deadline)
}

// SetReadDeadline implements net.Conn.
func (r *replay) SetReadDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadline = t
	if !r.reading {
		return nil
	}
	return r.setTimerLocked()
}

func (r *replay) Write(p []byte) (int, error) {
	r.asked.Store(false)
	r.limitWrite()
	return r.direct.write(r.Conn, p)
}

// limitWrite gives a write at least writeTimeout, so that a client that asks and
// never reads is cut off. The timer is set an eighth later and so moved seldom.
func (r *replay) limitWrite() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.limited && r.writeTimeout > 0 && time.Until(r.writeBy) < r.writeTimeout {
		r.writeBy = time.Now().Add(r.writeTimeout + r.writeTimeout/8)
		_ = r.Conn.SetWriteDeadline(r.writeBy) // the write meets the same error
	}
}

// SetWriteDeadline implements net.Conn.
func (r *replay) SetWriteDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.IsZero() && !r.limited {
		return nil
	}
	r.limited, r.writeBy = !t.IsZero(), time.Time{}
	return r.Conn.SetWriteDeadline(t)
}

// SetDeadline implements net.Conn. Who takes the connection over sets it first.
func (r *replay) SetDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadline, r.timer, r.limited, r.writeBy = t, t, !t.IsZero(), time.Time{}
	return r.Conn.SetDeadline(t)
}

// CloseWrite lets net/http say all it has to say to a client that still sends.
func (r *replay) CloseWrite() error {
	if c, ok := r.Conn.(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return errors.ErrUnsupported
}
