package client_test

import (
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// droppingTransport notes whether its idle connections were closed.
type droppingTransport struct {
	http.Transport
	dropped atomic.Bool
}

func (t *droppingTransport) CloseIdleConnections() { t.dropped.Store(true) }

func TestFailuresThatCloseIdleConnections(t *testing.T) {
	t.Parallel()
	responding := func(status int) string {
		return serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
	}
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	for _, tc := range []struct {
		name, endpoint string
		drops          bool
	}{
		{"refused", binaries.FreeAddr(t), false},
		{"not found", responding(http.StatusNotFound), false},
		{"rate limit", responding(http.StatusTooManyRequests), false},
		{"no quorum", responding(http.StatusServiceUnavailable), true},
		{"no response", serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), true},
		{"cut response", serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, "{")
		}), true},
		{"cancelled", serve(t, func(_ http.ResponseWriter, r *http.Request) { // it must come last
			cancel()
			<-r.Context().Done()
		}), false},
	} {
		transport := &droppingTransport{Transport: http.Transport{DisableKeepAlives: true}}
		c := must(client.New(client.Config{Endpoints: []string{tc.endpoint}, Transport: transport, Timeout: time.Minute}))
		if _, err := c.Get(ctx, "/k", nil); err == nil || transport.dropped.Load() != tc.drops {
			t.Errorf("%s: the read has ended with %v, and closed idle connections: %t", tc.name, err, transport.dropped.Load())
		}
	}
}

// droppingBalancer counts how often its idle connections were closed. With rejects, it is a member that is cut off.
type droppingBalancer struct {
	balancer
	rejects bool
	drops   atomic.Int32
}

func (b *droppingBalancer) CloseIdleConnections() { b.drops.Add(1) }

func (b *droppingBalancer) RoundTrip(r *http.Request) (*http.Response, error) {
	if b.rejects && r.URL.Query().Has("heartbeat") && b.drops.Load() == 0 {
		header := http.Header{"Content-Type": {"text/event-stream"}, "Retry-After": {"1"}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, Body: http.NoBody}, nil
	}
	return b.balancer.RoundTrip(r)
}

// These failures of a watch come after a status of 200.
func TestFailedWatchClosesIdleConnections(t *testing.T) {
	for name, b := range map[string]*droppingBalancer{
		"a frozen stream":   {balancer: balancer{scripts: []string{"", "_.", "!"}}},
		"a rejected stream": {balancer: balancer{scripts: []string{"", "!"}}, rejects: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				watch(t, must(client.New(client.Config{Transport: b})), "k", &client.WatchOptions{Since: 7})()
				wantEqual(t, b.drops.Load(), 1)
			})
		})
	}
}
