package longpoll

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/watch"
)

// blockedRequest is a continuation that blocks until release is closed, and then goes on waiting.
type blockedRequest struct {
	calls   atomic.Int64
	release chan struct{}
}

func (b *blockedRequest) Resume(http.ResponseWriter, watch.Waker) bool {
	b.calls.Add(1)
	<-b.release
	return false
}

func (*blockedRequest) Close() {}

func TestBlockedResumersAreReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, request := New(Config{}), &blockedRequest{release: make(chan struct{})}
		expectCalls := func(when string, want int64) {
			t.Helper()
			synctest.Wait()
			if got := request.calls.Load(); got != want {
				t.Errorf("%s: %d calls, want %d", when, got, want)
			}
		}
		var last *suspension
		for range maxResumers + 10 {
			last = &suspension{conn: &conn{pool: p}, next: request}
			last.Wake()
		}
		expectCalls("at first", maxResumers)
		time.Sleep(time.Second)
		last.Wake()
		expectCalls("while all block", maxResumers+10)
		close(request.release)
		expectCalls("after a wake during a call", maxResumers+11)
	})
}
