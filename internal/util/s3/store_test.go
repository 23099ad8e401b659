package s3

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fakeStore is an S3 server with the bucket "bucket". It responds for every host name, over pipes
// in memory, so a test reaches no network whatever endpoint or credentials it uses.
type fakeStore struct {
	s3    http.Handler
	conns chan net.Conn

	mu        sync.Mutex
	requests  []*http.Request
	intercept func(http.ResponseWriter, *http.Request) (handled bool)
}

// newStore also replaces the AWS variables of the machine by an access key, and then by env,
// which has pairs of name and value.
func newStore(t *testing.T, env ...string) *fakeStore {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	env = append([]string{"HOME", t.TempDir(), "AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"}, env...)
	for i := 0; i < len(env); i += 2 {
		t.Setenv(env[i], env[i+1])
	}
	backend := s3mem.New()
	must(t, backend.CreateBucket("bucket"))
	s := &fakeStore{s3: gofakes3.New(backend).Server(), conns: make(chan net.Conn)}
	server := &http.Server{Handler: s}
	go func() { _ = server.Serve(&pipeListener{s.conns, t.Context()}) }()
	t.Cleanup(func() { _ = server.Close() })
	return s
}

func (s *fakeStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.requests = append(s.requests, r.Clone(context.Background()))
	intercept := s.intercept
	s.mu.Unlock()
	if strings.HasPrefix(r.Host, "bucket.") {
		r.URL.Path = "/bucket" + r.URL.Path
	}
	if intercept == nil || !intercept(w, r) {
		s.s3.ServeHTTP(w, r)
	}
}

func (s *fakeStore) setIntercept(f func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = f
}

// seen returns the requests since the last call.
func (s *fakeStore) seen() []*http.Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	requests := s.requests
	s.requests = nil
	return requests
}

func (s *fakeStore) parse(t *testing.T, text string) (*Location, error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		client, server := net.Pipe()
		select {
		case s.conns <- server:
			return client, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	transport := &http.Transport{DialContext: dial, DialTLSContext: dial, TLSClientConfig: &tls.Config{}}
	t.Cleanup(transport.CloseIdleConnections)
	return parse(text, transport)
}

func (s *fakeStore) location(t *testing.T, text string) *Location {
	t.Helper()
	l, err := s.parse(t, text)
	must(t, err)
	return l
}

type pipeListener struct {
	conns chan net.Conn
	ctx   context.Context
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error   { return nil }
func (l *pipeListener) Addr() net.Addr { return &net.UnixAddr{} }
