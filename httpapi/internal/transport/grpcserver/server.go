package grpcserver

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/transport/relay"
	"github.com/witan-kv/witan/httpapi/observe"
)

const (
	// RequestSlack is how far above the limit of a request a message is still read, as in etcd. The
	// service then rejects it with the error that etcd's clients know.
	RequestSlack = 512 << 10

	// Windows are fixed, which saves the pings that would size them. A stream's is small: it is what a
	// client can send that nobody has reserved memory for. It grows for a message that is being read.
	streamWindow = budget.Window

	// A connection's window is renewed after each quarter. During a slow upload that is all the client hears,
	// because its ping waits behind its data, so a larger window would make it take the server for dead.
	connWindow = 1 << 20

	readBuffer  = 16 << 10 // every connection keeps one
	writeBuffer = 64 << 10 // from a pool, while a connection writes

	// maxMetadataBytes limits the header of a call. It is held while the call is open, and one connection can
	// open any number of calls.
	maxMetadataBytes = 64 << 10

	// workers is how many goroutines keep their grown stacks for the next call. Further calls get new ones.
	workers = 128

	// closeGrace is how long clients have to read the last responses and to leave, once all calls have ended.
	closeGrace = time.Second

	// pollInterval is for the rare waits that nothing signals.
	pollInterval = 10 * time.Millisecond
)

// Handler serves a call. Its error is a gRPC status or a *rejection.Error.
type Handler func(*Call) error

// Config configures a Server. The fields from BodyGrace on are optional.
type Config struct {
	HTTP1    *http.Server // serves the other requests on the port; New wraps its handler
	Handler  Handler
	Logger   zerolog.Logger
	Observer *observe.Observer
	Limiter  *admission.Limiter
	Memory   *budget.Budget
	Pauses   *clientconn.Pauses

	Limits    httpserver.Limits      // from Limits.WithDefaults
	BodyGrace time.Duration          // see httpserver.Receiver
	Heap      *admission.MemoryGuard // tells the pacer how much memory is free
	Gateway   bool                   // the responses come from members
}

// Server serves the gRPC connections of a process. It is safe for concurrent use.
type Server struct {
	config  Config
	health  *health.Server
	checks  *Methods // of health
	handoff *clientconn.Listener
	relay   *relay.Relay

	readBytes, writeBytes int // the sizes of a connection's buffers

	begun   atomic.Int64 // all calls so far; it rises after calls
	calls   atomic.Int64 // that are being served
	exempt  atomic.Int64 // those of them that the limiter does not count
	waiting atomic.Int64 // calls in awaitReader

	requests budget.Queue
	pacer    *pacer
	stalls   *stalls

	closing    context.Context // ends the calls that wait without a bound
	beginClose context.CancelFunc
	running    sync.WaitGroup

	holding context.Context // lasts while handshakes are held
	endHold context.CancelFunc
	holdAll time.Time // until when those of all clients are

	mu    sync.Mutex
	grpc  *grpc.Server     // nil until the first connection, so that a server without one has no workers
	gone  bool             // GoAway was called
	conns map[*conn]func() // each with the function that releases its memory in the limiter
}

// New returns a Server whose health is NOT_SERVING. The caller must close it. New panics if the program
// was built with an unsuitable grpc-go.
func New(c Config) *Server {
	if !hasWire() {
		panic("this program was built with a version of grpc-go that it cannot use: " + grpc.Version)
	}
	c.BodyGrace = cmp.Or(c.BodyGrace, defaultGrace)
	s := &Server{config: c, health: health.NewServer(), checks: NewMethods(nil, nil), handoff: clientconn.NewListener(), conns: map[*conn]func(){}}
	s.closing, s.beginClose = context.WithCancel(context.Background())
	s.readBytes, s.writeBytes = bufferSizes(c.Memory)
	s.pacer = newPacer(int(c.Memory.Limit()/2), c.Heap.Free)
	s.stalls = newStalls(&s.config, s.pacer)
	s.HoldHandshakes(0)
	s.endHold()
	s.health.SetServingStatus("", healthpb.HealthCheckResponse_NOT_SERVING)
	healthpb.RegisterHealthServer(s.checks, s.health)
	s.relay = relay.New(relay.Config{
		HTTP1: c.HTTP1, Calls: func(nc net.Conn, read []byte) { s.take(nc, read, true) }, Closing: s.isGone,
		Limits: c.Limits, Memory: c.Memory, Pauses: c.Pauses, StreamWindow: streamWindow, MaxFrameBytes: maxFrameBytes, MaxHeaderBytes: int(s.maxMetadata()),
	})
	return s
}

func (s *Server) options() []grpc.ServerOption {
	limits := &s.config.Limits
	return []grpc.ServerOption{
		grpc.UnknownServiceHandler(s.serve),
		grpc.ForceServerCodecV2(Codec{}),
		grpc.Creds(newHandshake()),
		grpc.NumStreamWorkers(workers),
		grpc.StaticStreamWindowSize(streamWindow),
		grpc.StaticConnWindowSize(connWindow),
		grpc.ReadBufferSize(s.readBytes),
		grpc.WriteBufferSize(s.writeBytes),
		grpc.MaxSendMsgSize(math.MaxInt32),
		grpc.MaxHeaderListSize(s.maxMetadata()),
		grpc.MaxConcurrentStreams(limits.MaxConcurrentStreams),
		grpc.ConnectionTimeout(limits.HeaderTimeout),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: limits.PingMinTime, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: limits.PingInterval, Timeout: limits.PingTimeout}),
	}
}

// bufferSizes trades system calls for connections on a server with little memory. The write buffers matter too, because
// one event makes all of its watchers' connections write at once. Both have their full size from a memory limit of 1 GiB.
func bufferSizes(memory *budget.Budget) (read, write int) {
	if memory.Limit() < 128<<20 {
		return readBuffer / 8, writeBuffer / 8
	}
	return readBuffer, writeBuffer
}

func (s *Server) maxMetadata() uint32 {
	return uint32(min(s.config.Limits.MaxHeaderBytes, maxMetadataBytes))
}

// Take serves nc, from which read has been read. After GoAway, or without memory for it, it closes nc.
func (s *Server) Take(nc net.Conn, read []byte) { s.take(nc, s.hold(nc, read), false) }

// take is Take. A connection that is piped comes from the relay, and does not move there.
func (s *Server) take(nc net.Conn, read []byte, piped bool) {
	s.mu.Lock()
	if s.gone {
		s.mu.Unlock()
		_ = nc.Close()
		return
	}
	if s.grpc == nil {
		server := grpc.NewServer(s.options()...)
		s.grpc = server
		s.running.Go(func() { _ = server.Serve(s.handoff) }) // this listener fails only when it is closed
	}
	release, ok := s.config.Limiter.OpenConnection(nc.RemoteAddr().String())
	if !ok {
		s.mu.Unlock()
		// The client backs off, and uses its other endpoints. A GOAWAY with the reason could only follow the server's
		// settings, which a client takes for success, so it would connect again at once.
		_ = nc.Close()
		return
	}
	c := newConn(s, nc, read, piped)
	s.conns[c] = release
	s.mu.Unlock()
	s.handoff.Pass(c)
}

func (s *Server) isGone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.gone
}

func (s *Server) forget(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if release, open := s.conns[c]; open {
		release()
		delete(s.conns, c)
	}
}

func (s *Server) open() []*conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.conns))
}

// Ready makes the server's health SERVING, unless it is draining, and ends the hold on handshakes.
func (s *Server) Ready() {
	s.health.SetServingStatus("", healthpb.HealthCheckResponse_SERVING)
	s.endHold()
}

// Drain makes the server's health NOT_SERVING, and calls GoAway after delay. It does not wait.
func (s *Server) Drain(delay time.Duration) {
	s.health.Shutdown()
	time.AfterFunc(delay, s.GoAway)
}

// GoAway tells clients to make their next calls elsewhere, and takes no more connections. Calls that
// are on their way are still served: a client would not repeat a write that was rejected.
func (s *Server) GoAway() {
	s.relay.GoAway()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.gone && s.grpc != nil {
		s.running.Go(s.grpc.GracefulStop)
	}
	s.gone = true
}

// Close ends the calls that wait without a bound, waits for the others, and closes all connections. If
// ctx ends first, it aborts the calls and returns ctx's error.
func (s *Server) Close(ctx context.Context) error {
	s.health.Shutdown()
	s.GoAway()
	s.beginClose()
	err := s.awaitQuiet(ctx)
	for _, c := range s.open() {
		_ = c.Close()
	}
	s.running.Wait()
	return errors.Join(err, s.relay.Close(ctx))
}

// awaitQuiet waits until all calls have ended, and their clients have left or have had closeGrace for that. A
// client that has not read the GOAWAY yet may begin a call meanwhile, and then the wait begins again.
func (s *Server) awaitQuiet(ctx context.Context) error {
	for {
		begun := s.begun.Load()
		if err := await(ctx, func() bool { return s.calls.Load() == 0 }); err != nil {
			return err
		}
		grace, cancel := context.WithTimeout(ctx, closeGrace)
		_ = await(grace, func() bool { return len(s.open()) == 0 }) // a client that does not read is no failure
		cancel()
		if s.begun.Load() == begun {
			return nil
		}
	}
}

// await returns nil when done holds, or else the error of ctx.
func await(ctx context.Context, done func() bool) error {
	for !done() {
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
