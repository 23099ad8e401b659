package longpoll

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// referenceServer shows how net/http's server parses a sequence of bytes.
type referenceServer struct {
	conns  chan net.Conn   // it is its own listener
	served []*http.Request // on the current connection
	closed chan struct{}   // signals the end of a connection
}

func newReferenceServer(tb testing.TB) *referenceServer {
	ref := &referenceServer{conns: make(chan net.Conn), closed: make(chan struct{}, 1)}
	s := &http.Server{
		Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			ref.served = append(ref.served, r)
		}),
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				ref.closed <- struct{}{}
			}
		},
	}
	done := make(chan error, 1)
	go func() { done <- s.Serve(ref) }()
	tb.Cleanup(func() {
		_ = s.Close()
		if err := <-done; !errors.Is(err, http.ErrServerClosed) {
			tb.Error(err)
		}
	})
	return ref
}

func (ref *referenceServer) Accept() (net.Conn, error) {
	if c, ok := <-ref.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (ref *referenceServer) Close() error   { close(ref.conns); return nil }
func (ref *referenceServer) Addr() net.Addr { return &net.TCPAddr{} }

// requests returns the requests that net/http finds in text.
func (ref *referenceServer) requests(text []byte) []*http.Request {
	ref.served = nil
	ref.conns <- &scriptedConn{text: bytes.NewReader(text)}
	<-ref.closed
	return ref.served
}

// scriptedConn is a connection that returns text and then EOF.
type scriptedConn struct{ text *bytes.Reader }

func (s *scriptedConn) Read(p []byte) (int, error)       { return s.text.Read(p) }
func (s *scriptedConn) Write(p []byte) (int, error)      { return len(p), nil }
func (s *scriptedConn) Close() error                     { return nil }
func (s *scriptedConn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (s *scriptedConn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (s *scriptedConn) SetDeadline(time.Time) error      { return nil }
func (s *scriptedConn) SetReadDeadline(time.Time) error  { return nil }
func (s *scriptedConn) SetWriteDeadline(time.Time) error { return nil }

// parsedRequest is the part of a request that a handler can see.
type parsedRequest struct {
	Method, URI, Proto, Host, Path, Query string
	Header, Trailer                       http.Header
	Length                                int64
	Encoding                              []string
	Close                                 bool
	Body                                  string
}

func parsedRequestOf(r *http.Request) parsedRequest {
	body, _ := io.ReadAll(r.Body)
	return parsedRequest{
		Method: r.Method, URI: r.RequestURI, Proto: r.Proto, Host: r.Host, Path: r.URL.Path, Query: r.URL.RawQuery,
		Header: r.Header, Trailer: r.Trailer, Length: r.ContentLength, Encoding: r.TransferEncoding, Close: r.Close, Body: string(body),
	}
}

// compare reports whether the pool accepts text. If so, it fails the test unless net/http parses
// text as the same single request.
func (ref *referenceServer) compare(t *testing.T, text []byte) (here bool) {
	t.Helper()
	l := &Pool{config: Config{Context: context.Background()}}
	r := l.parseWatch(text, nil)
	if r == nil {
		return false
	}
	there := ref.requests(text)
	if len(there) != 1 {
		t.Fatalf("%q is served here, and net/http finds %d requests in it", text, len(there))
	}
	if diff := cmp.Diff(parsedRequestOf(there[0]), parsedRequestOf(r)); diff != "" {
		t.Fatalf("%q (-net/http +here):\n%s", text, diff)
	}
	return true
}

const plain = "GET /v2/keys/a?wait=true&waitIndex=7 HTTP/1.1\r\nHost: localhost:2379\r\nUser-Agent: curl/8.5.0\r\nAccept: */*\r\n\r\n"

// fragments are strings that tend to confuse HTTP parsers.
var fragments = []string{
	"\r\n", "\n", "\r", " ", "\t", ":", ": ", " :", "\x00", "\x7f", "\x80", "é", "%", "%zz", "%0a", "#", "?", "//", "&", ";", "0", "44", ",", "\"", "\\", "_",
	"Host: y\r\n", "Host:\r\n", "host: x y\r\n", "Content-Length: 44\r\n", "Content-Length : 44\r\n", "Content-Length: 0\r\n", "Content-Length:\r\n",
	"Transfer-Encoding: chunked\r\n", "Transfer-Encoding : chunked\r\n", "Transfer-Encoding: identity\r\n", "Connection: close\r\n", "Connection: keep-alive\r\n",
	"Connection: keep-alive, close\r\n", "Connection: Upgrade\r\n", "Upgrade: h2c\r\n", "Expect: 100-continue\r\n", "Trailer: X\r\n", "Pragma: no-cache\r\n",
	" folded\r\n", "X: \r\n", "X:  v \r\n", "X\r\n", ": v\r\n", "Cookie: a=b; c\r\n", "HTTP/1.0", "HTTP/1.1", "HTTP/2.0", "GET", "PUT", "http://h", "wait=true",
	"\r\n\r\n", "PUT /v2/keys/smuggled HTTP/1.1\r\nHost: x\r\n\r\n",
}

// mutate makes a few changes to a plain request.
func mutate(r *rand.Rand, text []byte) []byte {
	for range r.IntN(4) {
		i := r.IntN(len(text) + 1)
		if r.IntN(2) == 0 { // at the beginning of a line, where it matters most
			i = max(0, bytes.LastIndex(text[:i], lineEnd)+len(lineEnd))
		}
		piece := []byte(fragments[r.IntN(len(fragments))])
		switch r.IntN(4) {
		case 0: // overwrite
			text = slices.Replace(text, i, min(len(text), i+len(piece)), piece...)
		case 1: // delete
			text = slices.Delete(text, i, min(len(text), i+1+r.IntN(3)))
		default:
			text = slices.Insert(text, i, piece...)
		}
	}
	return text
}

// The pool accepts a request only if net/http parses it identically. The seed is fixed;
// FuzzPlainWatch tries other inputs.
func TestPlainWatchMeansTheSame(t *testing.T) {
	ref := newReferenceServer(t)
	r := rand.New(rand.NewPCG(1, 2))
	tries := 30_000
	if testing.Short() {
		tries = 3000
	}
	here := 0
	for range tries {
		if ref.compare(t, mutate(r, []byte(plain))) {
			here++
		}
	}
	if here < tries/5 || here > tries*4/5 {
		t.Errorf("%d of %d are served here: too few of one sort to tell anything", here, tries)
	}
}

func TestCommonClientsSendPlainWatches(t *testing.T) {
	ref := newReferenceServer(t)
	for _, text := range []string{
		plain,
		"GET /v2/keys/a?quorum=false&recursive=true&sorted=false&wait=true HTTP/1.1\r\nHost: [::1]:2379\r\nUser-Agent: Go-http-client/1.1\r\nAccept-Encoding: gzip\r\n\r\n",
		"GET /v2/keys/a%20b?wait=true HTTP/1.1\r\nHost: a.example\r\nUser-Agent: python-requests/2.31.0\r\nAccept-Encoding: gzip, deflate\r\nAccept: */*\r\nConnection: keep-alive\r\n\r\n",
	} {
		if !ref.compare(t, []byte(text)) {
			t.Errorf("left to net/http: %q", text)
		}
	}
}

func FuzzPlainWatch(f *testing.F) {
	r := rand.New(rand.NewPCG(3, 4))
	f.Add([]byte(plain))
	for range 200 {
		f.Add(mutate(r, []byte(plain)))
	}
	f.Add([]byte("GET /a?wait=true HTTP/1.1\r\nHost: x\r\nContent-Length : 44\r\n\r\n"))
	ref := newReferenceServer(f)
	f.Fuzz(func(t *testing.T, text []byte) { ref.compare(t, text) })
}
