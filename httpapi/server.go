package httpapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/admin"
	"github.com/witan-kv/witan/httpapi/internal/api/clusterreport"
	"github.com/witan-kv/witan/httpapi/internal/api/coordapi"
	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/api/usageapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/auth/token"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/apierror"
)

const (
	// maxStalled is the most bytes of events that are buffered for clients that do not read.
	maxStalled = 64 << 20

	// Requests that no limit has counted yet may take the heap's limit divided by arrivingDivisor.
	arrivingDivisor = 16

	defaultMaxValueBytes = 1 << 20
	defaultMaxBatchBytes = 1 << 20
)

// Config configures a Server. The zero Config is valid.
type Config struct {
	Logger zerolog.Logger

	// Observer counts, logs and traces requests. Nil means a new one for Logger.
	Observer *observe.Observer

	// MaxValueBytes is the longest value of a key. A longer one is rejected
	// with 413. 0 means 1 MiB.
	MaxValueBytes int

	// MaxBatchBytes is the longest body of POST /v2/batch. 0 means 1 MiB.
	MaxBatchBytes int

	// MemoryLimit is how many bytes of memory the whole process may use, for
	// the store, raft and clients together. 0 means 1 GiB.
	MemoryLimit int64

	// CORS lists the origins whose browsers may read responses; "*" means all. Empty, the
	// default, means none, as in etcd 2.3 (etcd 3.x allows all).
	CORS []string

	// Hosts says which hosts requests without TLS may name.
	Hosts httpserver.Hosts

	// AuthGuest is what the role guest may do if enabling auth has to create it:
	// "none", "read" or "all". Empty means none.
	AuthGuest string

	// UnprotectedAPI is "v2" or "v3" if the keys of that API are meant to stay open to everybody while only
	// the other has auth enabled. Empty means that the other's users guard them, or that they are rejected.
	UnprotectedAPI string

	// ClusterKey says that the member runs with --cluster-key, so that the cluster has one set of users and is never open.
	ClusterKey bool

	// BcryptCost is the cost of new password hashes. 0 means 10.
	BcryptCost int

	// CertUsers makes the common name of a verified client certificate a user.
	CertUsers bool

	// Tokens is the kind of the v3 API's tokens. All members need the same.
	Tokens Tokens

	// Audit records requests. Nil turns auditing off. The caller closes it.
	Audit *audit.Log

	// Pprof serves /debug/pprof/.
	Pprof bool

	// NoConsole turns off the console at /ui/.
	NoConsole bool

	// MaxKeyBytes and MaxKeyDepth limit the keys that can be written. They can only lower the
	// store's limits, for which 0 stands.
	MaxKeyBytes, MaxKeyDepth int

	// Limits and Admission bound what clients may use (docs/limits.md).
	Limits    httpserver.Limits
	Admission admission.Limits

	// BodyGrace is the time that every request body gets to arrive. 0 means 30 s. See
	// httpserver.Receiver.
	BodyGrace time.Duration

	// NoJSONAPI turns off the JSON encoding of the v3 API. gRPC and /v3/keys stay.
	NoJSONAPI bool

	// ElectionTimeout is the cluster's. A stream that asks for a leader ends after three without one.
	// 0 means 1 s.
	ElectionTimeout time.Duration

	// MaxStale is how long after a quorum last confirmed this member's keys it still serves reads and watches that have
	// no maxStale. 0 means for ever.
	MaxStale time.Duration

	// WatchProgressInterval is how often an idle v3 watch that asks for it is told the revision. 0 means
	// ten minutes, and less than 100 ms counts as that.
	WatchProgressInterval time.Duration

	// SlowCall is the time above which a request for keys, or any other of the v3 API, is logged. 0 means that none is.
	SlowCall time.Duration

	// ConvertSnapshot reads a whole backup, and returns the file that the v3 API's Snapshot sends in its place. The
	// file must end with the SHA-256 of its other bytes. Nil sends the backup.
	ConvertSnapshot func(ctx context.Context, backup io.Reader) (io.ReadCloser, error)

	// Now is the wall clock from which the "expiration" field is computed. Nil means time.Now. It
	// does not decide when a key expires (docs/internals/design.md §5).
	Now func() time.Time
}

// Server serves the client API of one member. It is safe for concurrent use.
type Server struct {
	config  Config
	log     zerolog.Logger
	http    *http.Server
	bodies  httpserver.Receiver
	pauses  *clientconn.Pauses
	limiter *admission.Limiter
	backups *admission.BackupSlots
	meter   *usageapi.Meter
	memory  *budget.Budget // for large request bodies and responses

	router  atomic.Pointer[router] // replaced by Start
	waiting atomic.Pointer[string] // why the member has not started yet
	started chan struct{}          // closed by Start
	created time.Time

	grpc  *grpcserver.Server
	calls atomic.Pointer[grpcserver.Handler] // set by Start
	early atomic.Pointer[earlyBackups]       // set by Opened

	// Set by Start, for DNS and metrics.
	uses     *coordapi.Server
	guard    *access.Guard
	services *services.Policy

	drainer httpserver.Drainer

	// closing is canceled when Close begins. It ends only watches and minIndex waits; other
	// requests may run until Close gives up.
	closing    context.Context
	beginClose context.CancelFunc

	longPolls     *longpoll.Pool
	serveHandoffs sync.Once
	serving       sync.WaitGroup // the goroutines that serve longPolls.Listener and look after the services

	// cancelRequests cancels the context of every request.
	cancelRequests context.CancelFunc
}

// NewServer returns a Server that serves b, which must know its cluster's id
// already. Nothing is served before Serve.
func NewServer(b Backend, c Config) *Server {
	s := newServer(c)
	s.Start(b)
	return s
}

func newServer(c Config) *Server {
	c.MaxValueBytes = cmp.Or(c.MaxValueBytes, defaultMaxValueBytes)
	c.MaxBatchBytes = cmp.Or(c.MaxBatchBytes, defaultMaxBatchBytes)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, time.Second)
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Observer == nil {
		c.Observer = observe.New(observe.Config{Logger: c.Logger})
		c.Logger = c.Observer.Logger()
	}
	c.Limits = c.Limits.WithDefaults()
	memory := c.Limits.NewBudget(c.MemoryLimit)
	s := &Server{
		config: c,
		log:    c.Logger.With().Str("component", "httpapi").Logger(),
		bodies: httpserver.Receiver{Grace: c.BodyGrace, MaxBytes: c.Limits.MaxBodyBytes, Memory: memory},
		memory: memory, started: make(chan struct{}), created: time.Now(),
	}
	s.meter = usageapi.NewMeter(c.SlowCall, s.log)
	s.closing, s.beginClose = context.WithCancel(context.Background())
	base, cancel := context.WithCancel(context.Background())
	s.cancelRequests, s.pauses = cancel, clientconn.WatchPauses(base)
	handler := c.Observer.Wrap(http.HandlerFunc(s.serveHTTP))
	c.Admission.WatchKeyBytes = cmp.Or(c.Admission.WatchKeyBytes, int(memory.Limit()-memory.Limit()/4)) // what Take can get
	s.limiter = admission.New(c.Admission)
	s.bodies.Waiting = s.limiter
	s.backups = admission.NewBackupSlots(s.limiter, c.Limits.WriteTimeout)
	s.longPolls = longpoll.New(longpoll.Config{
		Count:         s.limiter.CountParked,
		Takes:         func(r *http.Request) bool { return v2api.IsPlainWatch(r) || v2api.IsSettingsWait(r) },
		Divert:        s.divertGRPC,
		Handler:       handler,
		Context:       base,
		Encode:        v2api.EncodeEvent,
		WriteTimeout:  c.Limits.WriteTimeout,
		MaxStalled:    min(memory.Limit()/4, maxStalled),
		MaxArriving:   c.Admission.Memory.Limit() / arrivingDivisor,
		HeaderTimeout: c.Limits.HeaderTimeout,
		IdleTimeout:   c.Limits.IdleTimeout,
		Logger:        s.log,
	})
	s.http = httpserver.New(handler, base, c.Limits, s.log)
	clientconn.ConfigureServer(s.http)
	c.Admission.Memory.LimitKeepAlive(s.http)
	s.grpc = grpcserver.New(grpcserver.Config{
		HTTP1: s.http, Handler: s.serveCall, Logger: s.log, Observer: c.Observer, Limiter: s.limiter, Memory: memory, Limits: c.Limits, BodyGrace: c.BodyGrace,
		Pauses: s.pauses, Heap: c.Admission.Memory,
	})
	return s
}

// Start begins to serve b, which must know its cluster id already. Open connections stay open. Call
// it once, on a Server from NewStartingServer.
func (s *Server) Start(b Backend) {
	c := &s.config
	clusterID := []string{strconv.FormatUint(b.Status().ClusterID, 16)}
	failures, passwords := reply.NewReporter(s.log, classify), password.NewChecker(c.BcryptCost)
	guard := s.newGuard(b, clusterID, failures, passwords)
	s.guard = guard
	context.AfterFunc(s.closing, guard.ReportLoneAuth())
	context.AfterFunc(s.closing, guard.ReportGuests())
	keys := v2api.New(b, v2api.Config{
		Logger: s.log, Failures: failures, ClusterID: clusterID, Guard: guard,
		Tracer: c.Observer.Tracer(), LongPolls: s.longPolls, Memory: s.memory, Groups: len(b.Status().Groups),
		MaxValueBytes: c.MaxValueBytes, MaxBatchBytes: c.MaxBatchBytes, MaxKeyBytes: c.MaxKeyBytes, MaxKeyDepth: c.MaxKeyDepth,
		WriteTimeout: c.Limits.WriteTimeout, Stale: s.stalePolicy(b), Now: c.Now, Closing: s.closing,
	})
	s.services = services.NewPolicy(b, guard)
	s.serving.Go(func() { s.services.Run(s.closing, s.log) })
	registry := services.New(b, services.Config{
		Failures: failures, ClusterID: clusterID, Guard: guard, Policy: s.services, Memory: s.memory, Closing: s.closing,
		Keys: keys.Backend(), DoFor: keys.DoFor, Member: b, MaxValueBytes: c.MaxValueBytes, Now: c.Now,
	})
	s.serving.Go(func() { registry.Run(s.closing) })
	s.uses = coordapi.New(keys.Backend(), coordapi.Config{
		Unchecked: b, Failures: failures, ClusterID: clusterID, Memory: s.memory, MaxValueBytes: c.MaxValueBytes,
		Guard: guard, MaxBatchBytes: c.MaxBatchBytes, WriteTimeout: c.Limits.WriteTimeout, Now: c.Now, Closing: s.closing,
		StaleLimit: keys.StaleLimit(),
	})
	administration := admin.New(b, admin.Config{
		Logger: s.log, Failures: failures, ClusterID: clusterID, Guard: guard,
		Passwords: passwords, AuthGuest: c.AuthGuest, ClusterKey: c.ClusterKey, Pprof: c.Pprof, NoConsole: c.NoConsole, Now: c.Now,
		Backups:      s.backups,
		ShuttingDown: func() bool { return s.drainer.Draining() || s.closing.Err() != nil },
	})
	reports := clusterreport.New(b, clusterreport.Config{ClusterID: clusterID, Guard: guard, Services: s.services, Local: s.local(guard)})
	usage := usageapi.New(b, usageapi.Config{Guard: guard, Failures: failures, Monitor: &s.meter.Monitor, Closing: s.closing})
	v3Keys, v3Handlers := s.startV3(b, guard, failures, passwords)
	s.serving.Go(func() {
		rest.KeepFresh(s.closing, b.CatchUp, keys.Freshness(), registry.Freshness(), v3Keys.Freshness())
	})
	s.serving.Go(func() { keys.StaleLimit().Enforce(s.closing, s.longPolls.EndWatches) })
	s.serving.Go(func() { v3Keys.StaleLimit().Enforce(s.closing) })
	s.router.Store(s.startedRouter(guard, usage.Handlers(), reports.Handlers(), keys.Handlers(), registry.Handlers(), s.uses.Handlers(),
		administration.Handlers(), v3Handlers))
	reports.ServePeers()
	close(s.started)
}

func (s *Server) stalePolicy(b Backend) rest.StalePolicy {
	return rest.StalePolicy{Limit: s.config.MaxStale, Alone: func() bool { return len(b.Members()) == 1 }}
}

func (s *Server) newGuard(b Backend, clusterID []string, failures *reply.Reporter, passwords *password.Checker) *access.Guard {
	c := &s.config
	return access.New(access.Config{
		Logger: s.log, Failures: failures, ClusterID: clusterID,
		Users: b, Passwords: passwords, CertUsers: c.CertUsers, CORS: c.CORS, Audit: c.Audit,
		Tokens: token.New(c.Tokens), Unprotected: c.UnprotectedAPI, Quorum: b, ClusterKey: c.ClusterKey,
	})
}

// serveHTTP passes a request to the chain of its route, unless the drainer rejects it.
func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	defer s.recoverPanic(w, r)
	if s.drainer.Draining() {
		httpserver.CORS(s.config.CORS).Allow(w.Header(), r) // a rejected request does not reach allowOrigins
	}
	if s.drainer.Admit(w, r) {
		s.router.Load().chainOf(r).ServeHTTP(w, r)
	}
}

// recoverPanic turns a handler's panic into a 500, or aborts the connection if the response has
// begun. It must be deferred.
func (s *Server) recoverPanic(w http.ResponseWriter, r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}
	if err, ok := cause.(error); ok && errors.Is(err, http.ErrAbortHandler) {
		panic(cause)
	}
	s.log.Error().Interface("panic", cause).Str("method", r.Method).Str("path", r.URL.Path).
		Bytes("stack", debug.Stack()).Msg("a request's handler panicked")
	if w.Header()[reply.HeaderContentType] != nil { // the last header that a handler sets
		panic(http.ErrAbortHandler)
	}
	reply.Reject(w, r, apierror.New(apierror.Internal, "an error of the server; its log says more"))
}

// Checks returns a handler that serves only health checks and metrics. See httpserver.Checks.
func (s *Server) Checks() http.Handler { return httpserver.Checks(s.http.Handler) }

// Serve accepts connections from l, and closes l when it returns. It returns nil after Close, and
// otherwise the error of l. It may be called for several listeners.
func (s *Server) Serve(l net.Listener) error {
	s.serveHandoffs.Do(func() {
		// This listener fails only when it is closed.
		s.serving.Go(func() { _ = s.http.Serve(s.longPolls.Listener()) })
	})
	if err := s.http.Serve(s.longPolls.Intercept(l)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Drain moves clients to other members before Close. See httpserver.Drainer.
func (s *Server) Drain(delay time.Duration) {
	s.grpc.Drain(delay)
	s.drainer.Drain(delay)
}

// Close stops accepting connections, ends all watches and waits for the other requests. If ctx ends
// first, it aborts them and returns ctx's error.
func (s *Server) Close(ctx context.Context) error {
	s.beginClose()
	watches, calls := make(chan error, 1), make(chan error, 1)
	go func() { calls <- s.grpc.Close(ctx) }()
	go func() { watches <- s.longPolls.Close(ctx) }()
	err := s.http.Shutdown(ctx)
	s.cancelRequests()
	if err != nil {
		err = errors.Join(err, s.http.Close())
	}
	s.serveHandoffs.Do(func() {}) // a Serve that has yet to begin must start nothing while this waits
	s.serving.Wait()
	return errors.Join(err, <-watches, <-calls)
}
