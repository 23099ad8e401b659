package longpoll_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// testTimeout bounds every wait.
const testTimeout = time.Minute

// fixture is a server with a pool, a real store and a real hub.
type fixture struct {
	t       *testing.T
	hub     *watch.Hub
	pool    *longpoll.Pool
	http    *http.Server
	address string
	tls     *tls.Config  // of clients, nil for plain HTTP
	watches atomic.Int64 // as the pool has counted them

	mu    sync.Mutex // held over Apply and Publish
	st    *store.Store
	raft  uint64
	index uint64
}

// transport is how connections reach the pool.
type transport string

const (
	intercepted transport = "intercepted" // through Intercept
	hijacked    transport = "hijacked"    // from net/http
	bare        transport = "bare"        // through Intercept, without access to the socket
	encrypted   transport = "encrypted"   // through Intercept, over TLS
)

var transports = []transport{intercepted, hijacked, bare, encrypted}

// newFixture starts a server that ends with the test.
func newFixture(t *testing.T, c longpoll.Config, by transport) *fixture {
	t.Helper()
	st, err := store.Open(store.Options{
		Dir: t.TempDir(), Groups: 1, FirstIndex: 3, History: 1000, Logger: zerolog.Nop(),
		MemoryBytes: 64 << 20, // small buffers, which are quick to allocate
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &fixture{t: t, st: st, hub: watch.NewHub(st, st.Frontier(), 1<<20)}
	t.Cleanup(func() {
		s.hub.Close()
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	c.Handler, c.Context, c.Logger = http.HandlerFunc(s.handle), t.Context(), zerolog.Nop()
	c.Takes = func(r *http.Request) bool { return r.URL.Query().Get("wait") == "true" }
	if c.Encode == nil {
		c.Encode = encode
	}
	c.WriteTimeout = cmp.Or(c.WriteTimeout, testTimeout)
	c.MaxStalled = cmp.Or(c.MaxStalled, 1<<30)
	c.HeaderTimeout = cmp.Or(c.HeaderTimeout, testTimeout)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, testTimeout)
	c.Count = func(_ string, sign int) { s.watches.Add(int64(sign)) }
	s.pool = longpoll.New(c)
	s.http = &http.Server{Handler: c.Handler, ReadHeaderTimeout: c.HeaderTimeout, IdleTimeout: c.IdleTimeout}
	l := simtest.Listen(t, simtest.NetworkOf(t))
	s.address = l.Addr().String()
	if by == encrypted {
		l = s.encrypt(t, l)
	}
	if by == bare {
		l = bareListener{l}
	}
	if by != hijacked {
		l = s.pool.Intercept(l)
	}
	var serving sync.WaitGroup
	for _, l := range []net.Listener{l, s.pool.Listener()} {
		serving.Go(func() {
			if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
				t.Errorf("serve: %v", err)
			}
		})
	}
	t.Cleanup(func() {
		s.close(t)
		serving.Wait()
	})
	return s
}

// close stops the server and checks for leaks.
func (s *fixture) close(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	if err := s.http.Shutdown(ctx); err != nil {
		t.Errorf("shut down: %v", err)
	}
	if err := s.pool.Close(ctx); err != nil {
		t.Errorf("close the pool: %v", err)
	}
	if n := s.watches.Load(); n != 0 {
		t.Errorf("%d watches are still counted", n)
	}
	poll.Until(t, "no goroutine is left", func() bool { return !strings.Contains(stacks(), "httpapi/internal/transport/longpoll.(") })
}

// encrypt returns l with mutual TLS.
func (s *fixture) encrypt(t *testing.T, l net.Listener) net.Listener {
	t.Helper()
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	credentials, err := tlsconn.Load(tlsconn.Config{CertFile: cert.File, KeyFile: cert.KeyFile, CAFile: ca.File, HandshakeTimeout: testTimeout})
	if err != nil {
		t.Fatal(err)
	}
	s.tls = ca.ClientConfig(cert)
	s.tls.ServerName = "localhost"
	return credentials.Listen(l, false)
}

// bareListener has connections that are nothing but a net.Conn.
type bareListener struct{ net.Listener }

func (l bareListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return struct{ net.Conn }{c}, nil
}

// handle watches the path if wait=true, panics at /panic, rejects /gone, reads no body at
// /rejected, and otherwise echoes the request.
func (s *fixture) handle(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Date", "now")
	q := r.URL.Query()
	switch {
	case s.tls != nil && (r.TLS == nil || len(r.TLS.VerifiedChains) == 0):
		s.t.Errorf("%s has no verified certificate", r.URL)
	case r.URL.Path == "/panic":
		panic(http.ErrAbortHandler)
	case r.URL.Path == "/refused":
		w.Header().Set("Connection", "close")
		http.Error(w, "no", http.StatusRequestEntityTooLarge)
	case r.URL.Path == "/gone":
		http.Error(w, "gone", http.StatusGone)
	case q.Get("wait") == "true" && r.Method == http.MethodGet:
		from, _ := strconv.ParseUint(q.Get("from"), 10, 64)
		stream := q.Get("stream") == "true"
		watcher, err := s.hub.Watch(watch.Request{Key: store.ParseKey(r.URL.Path), Recursive: true, Stream: stream, From: from})
		if err != nil {
			panic(err)
		}
		w.Header().Set("X-B", "2")
		w.Header().Set("Content-Type", "text/plain")
		w.Header().Set("X-A", "1")
		s.pool.Park(w, r, watcher, stream)
	default:
		body, _ := io.ReadAll(r.Body)
		text := fmt.Sprintf("%s %s %s\n", r.Method, r.URL.Path, body)
		w.Header().Set("Content-Length", strconv.Itoa(len(text)))
		_, _ = io.WriteString(w, text)
	}
}

// encode writes an event as its index and value.
func encode(e *store.Event) []byte { return fmt.Appendf(nil, "%d %s\n", e.Index, e.Node.Value) }

func (s *fixture) set(key, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.raft++
	r := s.st.Apply(s.raft, &store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value})
	s.hub.Publish(r.Index, r.Event)
}

// awaitWatchers waits until n watchers are on the hub.
func (s *fixture) awaitWatchers(t *testing.T, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprint(n, " watchers"), func() bool { return s.hub.Watchers() == n })
}

func stacks() string {
	text := make([]byte, 4<<20)
	return string(text[:runtime.Stack(text, true)])
}

// client is one connection to a fixture.
type client struct {
	t *testing.T
	net.Conn
	r   *bufio.Reader
	tcp *net.TCPConn // Conn, or what is below its TLS; nil in simulated time
}

func (s *fixture) dial(t *testing.T) *client {
	t.Helper()
	c, err := simtest.NetworkOf(t).Dial(t.Context(), s.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetReadDeadline(time.Now().Add(testTimeout))
	conn := c
	if s.tls != nil {
		conn = tls.Client(c, s.tls)
	}
	tcp, _ := c.(*net.TCPConn)
	return &client{t, conn, bufio.NewReader(conn), tcp}
}

func (c *client) send(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		c.t.Fatal(err)
	}
}

// expect reads len(want) bytes and compares them with want.
func (c *client) expect(want string) {
	c.t.Helper()
	got := make([]byte, len(want))
	n, err := io.ReadFull(c.r, got)
	if string(got[:n]) != want {
		c.t.Fatalf("got  %.1000q (%d bytes), %v\nwant %.1000q (%d bytes)", got[:n], n, err, want, len(want))
	}
}

// expectEnd expects EOF.
func (c *client) expectEnd() {
	c.t.Helper()
	if rest, err := io.ReadAll(c.r); err != nil || len(rest) > 0 {
		c.t.Fatalf("got %q, %v; want the end of the connection", rest, err)
	}
}

const (
	crlf = "\r\n"
	head = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nDate: now\r\nX-A: 1\r\nX-B: 2\r\n"

	// chunkedHead is how every watch begins.
	chunkedHead = head + "Transfer-Encoding: chunked\r\n\r\n"
	lastChunk   = "0\r\n\r\n"
)

// closingHead is how a watch begins after which the server closes.
var closingHead = strings.Replace(chunkedHead, "OK\r\n", "OK\r\nConnection: close\r\n", 1)

func get(target string, headers ...string) string {
	return "GET " + target + " HTTP/1.1\r\nHost: x\r\n" + strings.Join(append(headers, ""), crlf) + crlf
}

func chunk(text string) string { return fmt.Sprintf("%x\r\n%s\r\n", len(text), text) }

// echoResponse returns the expected response to a request that is not a watch.
func echoResponse(method, path, body string) string {
	text := fmt.Sprintf("%s %s %s\n", method, path, body)
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\nDate: now\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n%s", len(text), text)
}
