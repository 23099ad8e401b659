//go:build e2e && linux

package clienttest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// proxy stands between a driver and a member. It can act on a response after the member has sent it.
type proxy struct {
	*httptest.Server
	requests atomic.Int64
	signed   atomic.Int64 // requests with credentials
	target   atomic.Pointer[url.URL]
	gate     atomic.Pointer[func(*http.Request)] // it may block a request before the member sees it
	closed   <-chan struct{}

	mu    sync.Mutex
	traps []trap
}

// trap catches the next successful response to a request with this method and a path that contains the text.
type trap struct {
	method, path string
	act          func(*http.Response) (deliver bool)
}

func newProxy(t *testing.T, target string) *proxy {
	p := &proxy{closed: t.Context().Done()}
	p.point(t, target)
	p.Server = httptest.NewServer(&httputil.ReverseProxy{
		Transport:     &http.Transport{DisableKeepAlives: true},
		FlushInterval: -1,
		Rewrite: func(r *httputil.ProxyRequest) {
			p.requests.Add(1)
			if r.In.Header.Get("Authorization") != "" {
				p.signed.Add(1)
			}
			if gate := p.gate.Load(); gate != nil {
				(*gate)(r.In)
			}
			r.SetURL(p.target.Load())
		},
		ModifyResponse: func(resp *http.Response) error {
			if act := p.take(resp); act != nil && !act(resp) {
				return http.ErrAbortHandler
			}
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }, // closes the connection
	})
	t.Cleanup(func() {
		p.CloseClientConnections()
		p.Close()
	})
	return p
}

func (p *proxy) point(t *testing.T, target string) {
	u, err := url.Parse(target)
	must(t, err)
	p.target.Store(u)
}

func (p *proxy) take(resp *http.Response) func(*http.Response) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, trap := range p.traps {
		if resp.StatusCode < 300 && trap.method == resp.Request.Method && strings.Contains(resp.Request.URL.Path, trap.path) {
			p.traps = append(p.traps[:i], p.traps[i+1:]...)
			return trap.act
		}
	}
	return nil
}

func (p *proxy) catch(method, path string, act func(*http.Response) (deliver bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.traps = append(p.traps, trap{method, path, act})
}

// lose drops the next such response, and fails the test if there is none.
func (p *proxy) lose(t *testing.T, method, path string) {
	var lost atomic.Bool
	p.catch(method, path, func(*http.Response) bool { return lost.Swap(true) })
	t.Cleanup(func() {
		if !lost.Load() {
			t.Errorf("no response to %s %s was lost", method, path)
		}
	})
}

// delay holds the next such response back. caught is closed when it has arrived.
func (p *proxy) delay(method, path string) (caught <-chan struct{}, deliver func()) {
	arrived := make(chan struct{})
	released := make(chan struct{})
	p.catch(method, path, func(resp *http.Response) bool {
		close(arrived)
		select {
		case <-released:
		case <-resp.Request.Context().Done():
		}
		return true
	})
	return arrived, func() { close(released) }
}

// withhold lets the next few requests with this method pass, and holds all later ones back until admit is called.
func (p *proxy) withhold(method string, passing int64) (admit func()) {
	var seen atomic.Int64
	admitted := make(chan struct{})
	p.gate.Store(new(func(r *http.Request) {
		if r.Method == method && seen.Add(1) > passing {
			select {
			case <-admitted:
			case <-p.closed:
			}
		}
	}))
	return func() { close(admitted) }
}

// await waits until a channel, such as that of delay, is closed or delivers.
func await[T any](t *testing.T, event <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-event:
	case <-time.After(poll.Limit):
		t.Fatalf("the event has not happened within %s", poll.Limit)
	}
	return value
}
