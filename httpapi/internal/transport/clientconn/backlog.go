package clientconn

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

const (
	// maxCatchUp bounds the wait for a reader that never finds its socket empty, or that has slept through the pause.
	maxCatchUp  = time.Second
	catchUpPoll = 2 * time.Millisecond
)

// Backlog reads a connection of HTTP/2, and knows whether all that came during a pause has been read. A request
// from then may be followed by its cancellation, or by the end of the connection.
type Backlog struct {
	conn    net.Conn
	pauses  *Pauses
	cleared atomic.Int64 // the end of the last pause after which the socket was empty
}

// NewBacklog returns the Backlog of nc.
func (p *Pauses) NewBacklog(nc net.Conn) *Backlog { return &Backlog{conn: nc, pauses: p} }

// Read implements io.Reader. Its caller must have acted on all whole frames before it reads on.
func (b *Backlog) Read(p []byte) (int, error) {
	if woke := b.behind(); woke != 0 {
		if secure, ok := b.conn.(interface{ ReadBuffered(p []byte) int }); ok {
			if n := secure.ReadBuffered(p); n > 0 {
				return n, nil
			}
		}
		if !readable(b.conn) {
			b.cleared.Store(int64(woke))
		}
	}
	return b.conn.Read(p)
}

// behind returns the end of a pause whose bytes may be unread, or 0.
func (b *Backlog) behind() time.Duration {
	if woke := b.pauses.recent(); int64(woke) != b.cleared.Load() {
		return woke
	}
	return 0
}

// Await waits until what came during a pause has been read, and then returns the error of ctx, which is a
// request's. Without a recent pause it returns nil.
func (b *Backlog) Await(ctx context.Context) error {
	if b.pauses.recent() == 0 {
		return nil
	}
	for begun := time.Now(); b.behind() != 0 && ctx.Err() == nil && time.Since(begun) < maxCatchUp; {
		time.Sleep(catchUpPoll)
	}
	return ctx.Err()
}
