package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// serve starts an endpoint that fails in a way of the test's choice.
func serve(t *testing.T, handler http.HandlerFunc) string {
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return s.URL
}

func TestFailOver(t *testing.T) {
	t.Parallel()
	member, ctx := binaries.Start(t), testContext(t)
	answering := func(status int, header, value string) string {
		return serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(header, value)
			w.WriteHeader(status)
		})
	}
	for _, tc := range []struct {
		name, endpoint string
		resent         bool
	}{
		{"refused", binaries.FreeAddr(t), true},
		{"declined", answering(503, "Retry-After", "1"), true},
		{"rate limit", answering(429, "Retry-After", "1"), true},
		{"503 of a proxy", answering(503, "Server", "proxy"), false},
		{"502 of a proxy", answering(502, "Server", "proxy"), false},
		{"cut answer", answering(200, "Content-Length", "100"), false},
		{"no answer", serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := connect(t, tc.endpoint, member.URL)
			_, writeErr := c.Set(ctx, tc.name, "v", nil)
			wantEqual(t, c.Endpoints()[0], member.URL)
			r, readErr := connect(t, tc.endpoint, member.URL).Get(ctx, tc.name, nil)
			if tc.resent {
				wantError(t, errors.Join(writeErr, readErr), nil)
				wantEqual(t, r.Node.Value, "v")
			} else {
				wantError(t, writeErr, client.ErrOutcomeUnknown)
				wantError(t, readErr, client.ErrKeyNotFound)
			}
		})
	}
	t.Run("ended context", func(t *testing.T) {
		c := connect(t, member.URL)
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_, err := c.Set(ended, "never", "v", nil)
		wantError(t, err, context.Canceled)
		wantEqual(t, errors.Is(err, client.ErrOutcomeUnknown), false)
		wantError(t, errorOf(c.Get(ctx, "never", nil)), client.ErrKeyNotFound)
	})
}

func TestEndpointsThatHang(t *testing.T) {
	hanging := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	c := must(client.New(client.Config{Endpoints: []string{hanging, hanging}, Timeout: 10 * time.Millisecond}))
	e, ok := errors.AsType[*client.UnavailableError](errorOf(c.Get(t.Context(), "k", nil)))
	wantEqual(t, ok && len(e.Errors) == 2, true)
}

func TestAnswerThatHangs(t *testing.T) {
	hanging := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	c, ctx := must(client.New(client.Config{Endpoints: []string{hanging}, Timeout: 50 * time.Millisecond})), testContext(t)
	wantEqual(t, client.IsTemporary(errorOf(c.Get(ctx, "k", nil))), true)
	wantError(t, ctx.Err(), nil)
}

func TestSyncKeepsThePasswordEncrypted(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user == "ann" && password == "secret" {
			_, _ = io.WriteString(w, `{"members":[{"clientURLs":["http://plain:2379","https://secure:2379"]}]}`)
		}
	}))
	defer s.Close()
	c := must(client.New(client.Config{
		Endpoints: []string{s.Listener.Addr().String()}, Username: "ann", Password: "secret", Timeout: time.Minute,
		TLS: s.Client().Transport.(*http.Transport).TLSClientConfig,
	}))
	wantError(t, c.Sync(t.Context()), nil)
	wantEqual(t, c.Endpoints(), []string{"https://secure:2379"})
}

func TestMalformedEndpoints(t *testing.T) {
	for _, endpoint := range []string{"", "ftp://host", "http://", "host:port", "http://ann:secret@host"} {
		if _, err := client.New(client.Config{Endpoints: []string{endpoint}}); err == nil {
			t.Errorf("%q was accepted", endpoint)
		}
	}
}
