package relay

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// lingerTime is how long the rest of a request may take once its call has its response.
const lingerTime = 2 * time.Second

// The states of a duplexBody. It leaves the first only once.
const (
	bodyOpen = iota
	bodyComplete
	bodyCut
)

// duplexBody is the body of a call over HTTP/1.1, which a transport reads while the call is served. Unlike
// the body of net/http, it can be closed during a read.
type duplexBody struct {
	request *http.Request
	client  *http.ResponseController
	cancel  func()
	streams bool // the call has any number of requests
	state   atomic.Int32

	mu   sync.Mutex // held while reading
	stop func()     // of OnDisconnect, or nil
}

// newDuplexBody returns the body of r. It calls cancel if the client leaves after the body's end. The handler
// must call finish before it returns.
func newDuplexBody(w http.ResponseWriter, r *http.Request, cancel func()) *duplexBody {
	b := &duplexBody{request: r, client: http.NewResponseController(w), cancel: cancel, streams: route.OfCall(r.URL.Path).Streams}
	_ = b.client.EnableFullDuplex() // it fails only without a connection
	return b
}

func (b *duplexBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch b.state.Load() {
	case bodyComplete:
		return 0, io.EOF
	case bodyCut:
		return 0, http.ErrBodyReadAfterClose
	}
	n, err := b.request.Body.Read(p)
	if errors.Is(err, io.EOF) && b.state.CompareAndSwap(bodyOpen, bodyComplete) {
		b.stop = clientconn.OnDisconnect(b.request, b.cancel)
	}
	return n, err
}

// Close interrupts reads: at once in a stream of requests, and otherwise after lingerTime.
func (b *duplexBody) Close() error {
	if b.streams {
		b.cut()
	} else if b.state.Load() == bodyOpen {
		time.AfterFunc(lingerTime, b.cut)
	}
	return nil
}

func (b *duplexBody) cut() {
	if b.state.CompareAndSwap(bodyOpen, bodyCut) {
		_ = b.client.SetReadDeadline(time.Unix(1, 0)) // if it fails, so does a read
	}
}

// settle is called when the response begins, and reports whether the whole body has been read. It discards the
// rest of a call's only request, since a proxy that is still sending would lose the response.
func (b *duplexBody) settle() (complete bool) {
	if !b.streams {
		_ = b.Close()
		_, _ = io.Copy(io.Discard, b) // the state tells
	}
	return b.state.Load() == bodyComplete
}

// finish returns when the connection is no longer read.
func (b *duplexBody) finish() {
	b.cut()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stop != nil {
		b.stop()
	}
}
