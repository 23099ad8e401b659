package gateway

import (
	"context"
	"errors"
	"io"
	"net/url"
	"sync"
)

// errAborted is the cancellation cause of the requests to an unhealthy member.
var errAborted = errors.New("aborted because the member is not healthy")

// inflight tracks the open requests to members, so that they can be aborted. A member that hangs
// does not close its connections.
type inflight struct {
	mu        sync.Mutex
	exchanges map[*exchange]struct{}
}

func newInflight() *inflight { return &inflight{exchanges: map[*exchange]struct{}{}} }

// exchange is one request to a member, until its response is closed.
type exchange struct {
	member url.URL
	cancel context.CancelCauseFunc

	// movable means that another member can repeat or resume the request. Guarded by inflight.mu.
	movable bool
}

func (f *inflight) add(e *exchange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.exchanges[e] = struct{}{}
}

// pin marks e as not movable: its response has begun and cannot be resumed elsewhere.
func (f *inflight) pin(e *exchange) {
	f.mu.Lock()
	defer f.mu.Unlock()
	e.movable = false
}

// remove cancels e and stops tracking it. It may be called more than once.
func (f *inflight) remove(e *exchange) {
	e.cancel(nil)
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.exchanges, e)
}

// abort cancels the movable requests to a member or, if all is set, every request to it.
func (f *inflight) abort(member url.URL, all bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.exchanges {
		if e.member == member && (all || e.movable) {
			e.cancel(errAborted)
		}
	}
}

// responseBody is a response body that calls onClose when it is closed.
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
