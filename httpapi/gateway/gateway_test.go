package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// testTimeout bounds every wait.
const testTimeout = time.Minute

// clientOf returns a client on the test's network. It keeps no idle connections.
func clientOf(t *testing.T) *http.Client {
	transport := simtest.Transport(t, simtest.NetworkOf(t))
	transport.DisableKeepAlives, transport.ExpectContinueTimeout = true, testTimeout
	return &http.Client{Transport: transport}
}

// backend is a fake member that counts its requests.
type backend struct {
	*httptest.Server
	asked atomic.Int32
}

func startBackend(t *testing.T, h http.HandlerFunc) *backend {
	t.Helper()
	b := &backend{}
	counting := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/health" { // health checks come at any time
			b.asked.Add(1)
		}
		h(w, r)
	})
	b.Server = &httptest.Server{Listener: simtest.Listen(t, simtest.NetworkOf(t)), Config: &http.Server{Handler: counting}}
	b.Start()
	t.Cleanup(func() {
		b.CloseClientConnections()
		b.Close()
	})
	return b
}

// echo responds with the method and the body of the request.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s %s", r.Method, body)
}

// hangUp reads the request and closes the connection without a response.
func hangUp(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	panic(http.ErrAbortHandler)
}

// hang reads the request and never responds.
func hang(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}

// unreachableURL returns a URL where nobody listens.
func unreachableURL(t *testing.T) string {
	t.Helper()
	return "http://" + simtest.NetworkOf(t).FreeAddress()
}

// startGateway starts a gateway with the given endpoints, and returns it with its URL.
func startGateway(t *testing.T, c Config, urls ...string) (*Gateway, string) {
	t.Helper()
	c.Logger = zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.ErrorLevel)
	c.Refresh = cmp.Or(c.Refresh, time.Hour)
	c.FailureWait = cmp.Or(c.FailureWait, time.Hour)
	c.healthTimeout = cmp.Or(c.healthTimeout, testTimeout)
	if w := simtest.Of(t); w != nil {
		c.Dial = w.Client.Dial
	}
	g := Open(c)
	setEndpoints(g, urls...)
	l := simtest.Listen(t, simtest.NetworkOf(t))
	served := make(chan error, 1)
	go func() { served <- g.Serve(l) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
		defer cancel()
		if err := g.Close(ctx); err != nil {
			t.Errorf("Close: %v", err)
		}
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
	return g, "http://" + l.Addr().String()
}

func setEndpoints(g *Gateway, urls ...string) {
	g.endpoints.mu.Lock()
	defer g.endpoints.mu.Unlock()
	g.endpoints.entries = nil
	for _, u := range urls {
		g.endpoints.entries = append(g.endpoints.entries, endpoint{url: parse(u)})
	}
}

func parse(raw string) url.URL {
	u, err := url.Parse(raw)
	if err != nil {
		panic(err)
	}
	return *u
}

func newRequest(t *testing.T, method, target, body string) *http.Request {
	t.Helper()
	var r io.Reader
	if body != "" {
		r = strings.NewReader(body)
	}
	req, err := http.NewRequestWithContext(t.Context(), method, target, r)
	if err != nil {
		t.Fatal(err)
	}
	return req
}

// send returns the status and the body of a response.
func send(t *testing.T, req *http.Request) (int, string) {
	t.Helper()
	resp, err := clientOf(t).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}

// TestFailover sends a request to two endpoints: a faulty one and then a healthy one.
func TestFailover(t *testing.T) {
	t.Parallel()
	const lost = "may have been done or not"
	internal := func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no quorum", http.StatusInternalServerError)
	}
	starting := func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Retry-After", "1")
		http.Error(w, "the member has not started yet", http.StatusServiceUnavailable)
	}
	for _, tc := range []struct {
		name   string
		first  http.HandlerFunc // nil = nobody listens
		method string
		status int
		body   string // or a part of it
		second int32  // requests that the second member got
		blamed bool   // the first member moves to the end
	}{
		{"nobody there, read", nil, "GET", 200, "GET ", 1, true},
		{"nobody there, write", nil, "PUT", 200, "PUT value=x", 1, true},
		{"nobody there, create", nil, "POST", 200, "POST value=x", 1, true},
		{"nobody there, delete", nil, "DELETE", 200, "DELETE ", 1, true},
		{"hangs up, read", hangUp, "GET", 200, "GET ", 1, true},
		{"hangs up, head", hangUp, "HEAD", 200, "", 1, true},
		{"hangs up, write", hangUp, "PUT", 502, lost, 0, true},
		{"hangs up, create", hangUp, "POST", 502, lost, 0, true},
		{"hangs up, delete", hangUp, "DELETE", 502, lost, 0, true},
		{"silent, read", hang, "GET", 200, "GET ", 1, true},
		{"silent, write", hang, "PUT", 502, lost, 0, true},
		{"starts, read", starting, "GET", 200, "GET ", 1, true},
		{"starts, write", starting, "PUT", 200, "PUT value=x", 1, true},
		{"error, read", internal, "GET", 500, "no quorum\n", 0, false},
		{"error, write", internal, "PUT", 500, "no quorum\n", 0, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				var c Config
				if strings.HasPrefix(tc.name, "silent") {
					c.ReadTimeout = 5 * time.Second // also applies to the healthy member
				}
				first := unreachableURL(t)
				if tc.first != nil {
					first = startBackend(t, tc.first).URL
				}
				second := startBackend(t, echo)
				g, base := startGateway(t, c, first, second.URL)
				body := ""
				if tc.method == "PUT" || tc.method == "POST" {
					body = "value=x"
				}
				status, got := send(t, newRequest(t, tc.method, base+"/v2/keys/a", body))
				if status != tc.status || !strings.Contains(got, tc.body) {
					t.Errorf("got %d %q, want %d %q", status, got, tc.status, tc.body)
				}
				if n := second.asked.Load(); n != tc.second {
					t.Errorf("the second member was asked %d times, want %d", n, tc.second)
				}
				if blamed := g.endpoints.candidates()[0] == parse(second.URL); blamed != tc.blamed {
					t.Errorf("the order is %v", urlStrings(g.endpoints.candidates()))
				}
			})
		})
	}
}

// If the only reachable member declines, the client gets its response.
func TestDeclined(t *testing.T) {
	t.Parallel()
	starting := startBackend(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "it waits for infra2", http.StatusServiceUnavailable)
	})
	_, base := startGateway(t, Config{}, starting.URL, unreachableURL(t))
	for _, method := range []string{"GET", "PUT"} {
		if status, body := send(t, newRequest(t, method, base+"/v2/keys/a?wait=true", "")); status != 503 || body != "it waits for infra2\n" {
			t.Errorf("%s: %d %q", method, status, body)
		}
	}
}

func unavailable(cause string) string {
	return `{"errorCode":300,"message":"Raft Internal Error","cause":"` + cause + `","index":0}` + "\n"
}

// The gateway responds with 503 if it knows no member, and with 502 if it reaches none.
func TestNoReachableMember(t *testing.T) {
	_, base := startGateway(t, Config{})
	if status, body := send(t, newRequest(t, "GET", base+"/v2/keys/a", "")); status != 503 ||
		body != unavailable("proxy: zero endpoints currently available") {
		t.Errorf("no member known: %d %s", status, body)
	}
	_, base = startGateway(t, Config{}, unreachableURL(t), unreachableURL(t))
	for range 2 { // the second time both are in backoff, and are still tried
		if status, body := send(t, newRequest(t, "PUT", base+"/v2/keys/a", "value=x")); status != 502 ||
			body != unavailable("proxy: unable to get response from 2 endpoint(s)") {
			t.Errorf("no member there: %d %s", status, body)
		}
	}
}

// TestNoRepeat breaks a reused connection, after which net/http retries some requests by itself. A
// write must arrive only once.
func TestNoRepeat(t *testing.T) {
	member := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			hangUp(w, r)
		}
	})
	_, base := startGateway(t, Config{}, member.URL)
	for _, key := range []string{"Idempotency-Key", "X-Idempotency-Key"} {
		send(t, newRequest(t, "GET", base+"/v2/keys/a", "")) // leaves a connection
		before := member.asked.Load()
		req := newRequest(t, "DELETE", base+"/v2/keys/a", "")
		req.Header.Set(key, "1")
		if status, body := send(t, req); status != 502 {
			t.Errorf("%d %s", status, body)
		}
		if n := member.asked.Load() - before; n != 1 {
			t.Errorf("%s: the request arrived %d times", key, n)
		}
	}
}

// TestClose ends watches at once and lets writes finish.
func TestClose(t *testing.T) {
	leaks := goleak.IgnoreCurrent()
	arrived, finish := make(chan struct{}), make(chan struct{})
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		close(arrived)
		<-finish
		fmt.Fprint(w, "done")
	}))
	g := Open(Config{Logger: zerolog.Nop(), Refresh: time.Hour, FailureWait: time.Hour})
	setEndpoints(g, member.URL)
	l := simtest.Listen(t, simtest.NetworkOf(t))
	served := make(chan error, 1)
	go func() { served <- g.Serve(l) }()
	base := "http://" + l.Addr().String()

	watch, err := clientOf(t).Do(newRequest(t, "GET", base+"/v2/keys/a?wait=true", ""))
	if err != nil {
		t.Fatal(err)
	}
	written := make(chan string, 1)
	go func() {
		_, body := send(t, newRequest(t, "PUT", base+"/v2/keys/a", "value=x"))
		written <- body
	}()
	<-arrived
	closed := make(chan error, 1)
	go func() { closed <- g.Close(t.Context()) }()
	if body, err := io.ReadAll(watch.Body); err != nil || len(body) != 0 {
		t.Errorf("the watch ended with %q, %v", body, err)
	}
	_ = watch.Body.Close()
	select {
	case err := <-closed:
		t.Errorf("Close did not wait for the write: %v", err)
	default:
	}
	close(finish)
	if got := <-written; got != "done" {
		t.Errorf("the write got %q", got)
	}
	if err := errors.Join(<-closed, <-served); err != nil {
		t.Error(err)
	}
	member.Close()
	poll.Until(t, "no goroutine is left", func() bool { return goleak.Find(leaks) == nil })
}

// Close aborts a hanging write when its context ends.
func TestCloseAbortsRequests(t *testing.T) {
	member := startBackend(t, hang)
	g := Open(Config{Logger: zerolog.Nop(), Refresh: time.Hour, FailureWait: time.Hour})
	setEndpoints(g, member.URL)
	l := simtest.Listen(t, simtest.NetworkOf(t))
	served := make(chan error, 1)
	go func() { served <- g.Serve(l) }()
	answered := make(chan error, 1)
	go func() {
		resp, err := clientOf(t).Do(newRequest(t, "PUT", "http://"+l.Addr().String()+"/v2/keys/a", "value=x"))
		if err == nil {
			_ = resp.Body.Close()
			err = errors.New(resp.Status)
		}
		answered <- err
	}()
	poll.Until(t, "the write arrives", func() bool { return member.asked.Load() > 0 })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := g.Close(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Close: %v", err)
	}
	if err := <-answered; err == nil {
		t.Error("the write was answered")
	}
	if err := <-served; err != nil {
		t.Error(err)
	}
}

// TestTimedConn uses a peer that neither sends nor reads.
func TestTimedConn(t *testing.T) {
	near, far := net.Pipe()
	defer func() { _, _ = near.Close(), far.Close() }()
	c := &timedConn{Conn: near, read: time.Millisecond, write: time.Millisecond}
	for name, use := range map[string]func([]byte) (int, error){"read": c.Read, "write": c.Write} {
		if _, err := use(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
