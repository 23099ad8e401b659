package peer

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// maxHTTPConns limits the connections that have not been upgraded to raft. Anybody can open them,
// and each costs a file descriptor. At the limit a new connection evicts the oldest one. A member
// needs only a moment for its handshake, so idle connections cannot lock it out.
const maxHTTPConns = 128

// connLimiter enforces maxHTTPConns.
type connLimiter struct {
	mu    sync.Mutex
	conns map[net.Conn]*httpConn
	next  uint64
}

// httpConn is a connection that has not been upgraded.
type httpConn struct {
	l      *connLimiter
	number uint64       // ascending
	nonce  *issuedNonce // of the handshake in progress; only the handlers of the connection use it
	busy   bool         // its request holds a semaphore, so it is not evicted
}

func newConnLimiter() *connLimiter { return &connLimiter{conns: map[net.Conn]*httpConn{}} }

type httpConnKey struct{}

// opened is the http.Server's ConnContext.
func (l *connLimiter) opened(ctx context.Context, c net.Conn) context.Context {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.conns) >= maxHTTPConns {
		l.closeOldestLocked()
	}
	l.next++
	v := &httpConn{l: l, number: l.next}
	l.conns[c] = v
	return context.WithValue(ctx, httpConnKey{}, v)
}

// closeOldestLocked closes the oldest connection that is not busy.
func (l *connLimiter) closeOldestLocked() {
	var oldest net.Conn
	for c, v := range l.conns {
		if !v.busy && (oldest == nil || v.number < l.conns[oldest].number) {
			oldest = c
		}
	}
	if oldest != nil {
		delete(l.conns, oldest)
		oldest.Close()
	}
}

// stateChanged is the http.Server's ConnState.
func (l *connLimiter) stateChanged(c net.Conn, s http.ConnState) {
	if s == http.StateHijacked || s == http.StateClosed {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.conns, c)
	}
}

// setBusy sets whether the connection of a request is protected from eviction.
func setBusy(r *http.Request, busy bool) {
	if v, ok := r.Context().Value(httpConnKey{}).(*httpConn); ok {
		v.l.mu.Lock()
		defer v.l.mu.Unlock()
		v.busy = busy
	}
}

// swapConnNonce replaces the nonce of a request's connection, and returns the previous one.
func swapConnNonce(r *http.Request, nonce *issuedNonce) (previous *issuedNonce) {
	if v, ok := r.Context().Value(httpConnKey{}).(*httpConn); ok {
		previous = v.nonce
		v.nonce = nonce
	}
	return previous
}
