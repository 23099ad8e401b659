package peer

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/util/hostcheck"
)

// Info supplies the responses of the peer port's HTTP endpoints.
type Info struct {
	Cluster string          // X-Etcd-Cluster-Id
	Members func() []Member // ascending by id
	Version func() any      // rendered as JSON
	// Running reports whether the member has ever caught up, which proves that its cluster has had
	// a quorum. nil means false.
	Running func() bool
	// InSync reports whether the member keeps up with the leaders of all groups. nil means false.
	InSync func() bool
	// Resting reports whether the member wants to lead no group. nil means false.
	Resting func() bool
	// Disputed reports whether another member has rejected this process with ErrForeignData. nil means false.
	Disputed func() bool
	// Unused reports whether the cluster has never held a key. nil means false.
	Unused func() bool
	// AdmitsAll says that Join adds a process whatever its token is.
	AdmitsAll bool
	// TokenHash stands for the cluster token in the member's settings. It is 0 for the default token.
	TokenHash uint64
	// Hosts has the names that requests without TLS may have in their Host header.
	Hosts hostcheck.Rules
	// Data says what the member's directory holds. It may be nil.
	Data func() Data
	// Join accepts a process without data as a member.
	Join func(context.Context, JoinRequest) (JoinResponse, error)
	// Store writes the store of a group for a member that has lost its own.
	Store func(context.Context, StoreRequest, io.Writer) error
	// Report says to another member how this one is, or returns nil if it does not serve clients yet.
	// It may be nil.
	Report func(context.Context) []byte
	// Hashes responds to a member that compares its data, or returns nil if it cannot yet. It may be nil.
	Hashes func(ctx context.Context, member uint64, question []byte) []byte
	// Sample counts the requests of this member's clients for another member. It may be nil.
	Sample sampling.Sampler
	// Poll responds to Transport.Poll, or returns nil if it cannot. It may be nil.
	Poll func(subject string) []byte
}

// Server serves the peer port: /members, /version, /join, /store, /report, /sample, /poll and /hashes beside raft.
type Server struct {
	srv *http.Server
	log zerolog.Logger
}

// NewServer returns a server that passes raft connections to t and responds to other requests from
// info.
func NewServer(t *Transport, info Info, log zerolog.Logger) *Server {
	t.info.Store(&info)
	mux := http.NewServeMux()
	mux.Handle(raftPath, t)
	mux.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(headerClusterID, info.Cluster)
		w.Header().Set(headerMember, Target(t.cfg.Self))
		for header, holds := range map[string]func() bool{headerRunning: info.Running, headerInSync: info.InSync, headerDisputed: info.Disputed, headerUnused: info.Unused} {
			if holds != nil && holds() {
				w.Header().Set(header, "1")
			}
		}
		if info.AdmitsAll {
			w.Header().Set(headerAdmitsAll, "1")
		}
		if info.TokenHash != 0 {
			w.Header().Set(headerTokenHash, Target(info.TokenHash))
		}
		if info.Data != nil {
			w.Header().Set(headerData, string(info.Data()))
		}
		t.describeSelf(w.Header())
		writeJSON(w, info.Members())
	})
	mux.HandleFunc("GET /version", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, info.Version())
	})
	mux.HandleFunc("POST /join", serveJoin(info.Join))
	mux.HandleFunc("POST "+storePath, serveStore(t, info.Store))
	mux.HandleFunc("POST "+reportPath, serveReport(t, info.Report))
	mux.HandleFunc("POST "+hashesPath, serveHashes(t, info.Hashes))
	mux.HandleFunc("POST "+samplePath, serveSample(t, info.Sample))
	mux.HandleFunc("POST "+pollPath+"{subject}", servePoll(t, info.Poll))
	return &Server{log: log, srv: newHTTPServer(allowHosts(&info, t.cfg.Self, mux))}
}

func newHTTPServer(h http.Handler) *http.Server {
	conns := newConnLimiter()
	return &http.Server{
		BaseContext:       describeListener,
		ConnContext:       conns.opened,
		ConnState:         conns.stateChanged,
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
	}
}

// Serve accepts connections until Close. It may be called for several listeners.
func (s *Server) Serve(l net.Listener) error {
	if err := s.srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Close closes the listeners and the HTTP connections. Transport.Close closes the raft connections.
func (s *Server) Close(ctx context.Context) error { return s.srv.Shutdown(ctx) }

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	// An error means that the client has gone.
	_ = json.NewEncoder(w).Encode(v)
}

const (
	// maxRequest bounds the body of a request, and requestTimeout how long it may take to arrive.
	maxRequest     = 64 << 10
	requestTimeout = 5 * time.Second
	// maxConcurrent limits the requests in progress for /join, and those for /store. Both are
	// expensive.
	maxConcurrent = 4
)

// semaphore limits the number of requests in progress.
type semaphore chan struct{}

// acquire takes a slot without waiting. If none is free, it responds with 503.
func (s semaphore) acquire(w http.ResponseWriter, r *http.Request) (release func(), ok bool) {
	select {
	case s <- struct{}{}:
	default:
		http.Error(w, "too many ask for the same just now; try again", http.StatusServiceUnavailable)
		return nil, false
	}
	setBusy(r, true)
	return func() { setBusy(r, false); <-s }, true
}

// readBody reads a JSON body within maxRequest and requestTimeout. On failure it writes the error
// response.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	// This type needs a CORS preflight, which is never granted. So web pages cannot send requests.
	if r.Header.Get("Content-Type") != "application/json" {
		http.Error(w, "Content-Type must be application/json", http.StatusUnsupportedMediaType)
		return nil, false
	}
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Now().Add(requestTimeout)) // fails only without a connection
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return nil, false
	}
	_ = control.SetReadDeadline(time.Time{})
	return body, true
}
