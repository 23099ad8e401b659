package gateway

import (
	"context"
	"errors"
	"io"
	"net/url"
	"sync"
)

// errAborted ends what waits for a member that has been given up.
var errAborted = errors.New("the member has been given up")

// inflight knows which requests wait for which member: one that hangs, with
// its machine or without, keeps its connections and never breaks them.
type inflight struct {
	mu        sync.Mutex
	exchanges map[*exchange]struct{}
}

func newInflight() *inflight { return &inflight{exchanges: map[*exchange]struct{}{}} }

// exchange is a request to a member and the answer to it.
type exchange struct {
	member url.URL
	cancel context.CancelCauseFunc

	// movable says that another member can do the same, or go on with it.
	// Guarded by inflight.mu.
	movable bool
}

func (f *inflight) add(e *exchange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.exchanges[e] = struct{}{}
}

// pin is called when the client has the head of an answer that only this
// member can go on with.
func (f *inflight) pin(e *exchange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	e.movable = false
}

// remove is called when e is over. It may be called more than once.
func (f *inflight) remove(e *exchange) {
	e.cancel(nil)
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.exchanges, e)
}

// abort ends what waits for a member: all of it, or only what is movable.
func (f *inflight) abort(member url.URL, all bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.exchanges {
		if e.member == member && (all || e.movable) {
			e.cancel(errAborted)
		}
	}
}

// responseBody is the body of an answer in flight.
type responseBody struct {
	io.ReadCloser
	onClose func()
}

// Close implements io.Closer.
func (b *responseBody) Close() error {
	err := b.ReadCloser.Close()
	b.onClose()
	return err
}
