package gateway

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// Config configures a Gateway.
type Config struct {
	Logger zerolog.Logger

	// Observer counts, logs and traces requests. Nil means a new one for Logger.
	Observer *observe.Observer

	// File stores the members' peer URLs for the next start. Empty means that they are
	// not stored. See SavedPeers.
	File string
	// Origin is stored in File. It stands for the settings that have led to these members.
	Origin string

	// A read-only gateway forwards only GET, HEAD, and the calls of the v3 API that change nothing.
	ReadOnly bool

	// CORS lists the origins whose browsers may read responses; "*" means all. If it is empty, the
	// members' CORS headers are passed on.
	CORS []string

	// Hosts says which hosts requests without TLS may name.
	Hosts httpserver.Hosts

	// NoConsole turns off the console at /ui/, whether the members serve it or not.
	NoConsole bool

	// Limits and Admission bound what clients may use (docs/limits.md).
	Limits    httpserver.Limits
	Admission admission.Limits

	// BodyGrace is the time that every request body gets to arrive. 0 means 30 s. See
	// httpserver.Receiver.
	BodyGrace time.Duration

	// MemoryLimit is how many bytes of memory the whole process may use; 0 means 1 GiB.
	MemoryLimit int64

	// FailureWait is how long a member that failed is tried last. Refresh is the interval at which
	// the member list is fetched.
	FailureWait, Refresh time.Duration

	// DialTimeout limits connecting to a member. WriteTimeout and ReadTimeout limit each write and
	// read on that connection, so ReadTimeout also ends idle watches. 0 means no limit.
	DialTimeout, WriteTimeout, ReadTimeout time.Duration

	// Dial connects to a member's HOST:PORT. Nil means TCP. With PeerTLS or ClientTLS it must return sockets.
	Dial func(ctx context.Context, address string) (net.Conn, error)

	// PeerTLS is for the https URLs of peer ports, where the members are listed, and
	// ClientTLS for those of client ports. nil means the system's CAs and no certificate.
	PeerTLS, ClientTLS *tlsconn.Credentials

	// healthTimeout limits one health check. 0 means 2 s.
	healthTimeout time.Duration
}

// Gateway forwards client requests to the members of a cluster. It is safe for concurrent use.
type Gateway struct {
	config       Config
	log          zerolog.Logger
	name         string // identifies this gateway in the Via header
	http         *http.Server
	grpc         *grpcserver.Server
	limiter      *admission.Limiter
	forwarder    *forwarder
	channels     *channels
	proxy        *httputil.ReverseProxy
	watchProxy   *httputil.ReverseProxy // the same, with smaller buffers
	bodies       httpserver.Receiver
	pauses       *clientconn.Pauses
	endpoints    *endpointList
	inflight     *inflight
	members      *memberPoller
	healthWanted chan struct{} // triggers an early health check
	transport    *unixsocket.Transport
	client       *http.Client // for health checks

	drainer   httpserver.Drainer
	watchers  atomic.Int64 // watches being forwarded
	unhealthy atomic.Int64 // members that failed the last health check

	// closing is canceled when Close begins. It ends the watches and the background loops; other
	// requests may run until Close gives up.
	closing    context.Context
	endWatches context.CancelFunc

	// base is the parent of every request's context.
	base           context.Context
	cancelRequests context.CancelFunc

	work sync.WaitGroup // the background loops
}

// Open returns a Gateway, which the caller must close. It responds with 503 until
// Follow has found a member.
func Open(c Config) *Gateway {
	if c.Observer == nil {
		c.Observer = observe.New(observe.Config{Logger: c.Logger})
		c.Logger = c.Observer.Logger()
	}
	c.Limits = c.Limits.WithDefaults()
	g := &Gateway{
		config:       c,
		log:          c.Logger.With().Str("component", "gateway").Logger(),
		name:         fmt.Sprintf("witan-%016x", rand.Uint64()),
		bodies:       httpserver.Receiver{Grace: c.BodyGrace, MaxBytes: c.Limits.MaxBodyBytes, Memory: c.Limits.NewBudget(c.MemoryLimit)},
		endpoints:    &endpointList{backoff: c.FailureWait},
		inflight:     newInflight(),
		healthWanted: make(chan struct{}, 1),
		transport:    newTransport(c, c.ClientTLS),
	}
	g.client = &http.Client{Transport: g.transport}
	g.registerMetrics()
	g.limiter = admission.New(c.Admission)
	g.bodies.Waiting = g.limiter
	g.forwarder = &forwarder{endpoints: g.endpoints, inflight: g.inflight, transport: g.transport, onFailure: g.refreshSoon, log: g.log}
	g.channels = newChannels(&g.config)
	g.proxy = g.newProxy(copyBytes)
	g.watchProxy = g.newProxy(watchCopyBytes)
	g.closing, g.endWatches = context.WithCancel(context.Background())
	g.base, g.cancelRequests = context.WithCancel(context.Background())
	g.pauses = clientconn.WatchPauses(g.base)
	g.http = httpserver.New(c.Observer.Wrap(g.handler()), g.base, c.Limits, g.log)
	c.Admission.Memory.LimitKeepAlive(g.http)
	g.grpc = grpcserver.New(grpcserver.Config{
		HTTP1: g.http, Handler: g.forwardCall, Logger: g.log, Observer: c.Observer, Limiter: g.limiter, Memory: g.bodies.Memory, Limits: c.Limits, BodyGrace: c.BodyGrace,
		Pauses: g.pauses, Heap: c.Admission.Memory, Gateway: true,
	})
	g.members = newMemberPoller(g)
	g.work.Go(func() { g.healthLoop(g.closing) })
	return g
}

// Follow starts polling the member list, beginning at peerURLs. Call it once, before Close.
func (g *Gateway) Follow(peerURLs []string) {
	g.members.peers = peerURLs
	g.work.Go(func() { g.members.run(g.closing) })
}

// refreshSoon triggers an early poll of the member list and an early health check.
func (g *Gateway) refreshSoon() {
	for _, wanted := range []chan struct{}{g.members.pollWanted, g.healthWanted} {
		select {
		case wanted <- struct{}{}:
		default: // already triggered
		}
	}
}

// Checks returns a handler that serves only health checks and metrics. See httpserver.Checks.
func (g *Gateway) Checks() http.Handler { return httpserver.Checks(g.http.Handler) }

// Transport returns a transport that sends a request to a member that responds, whatever host its URL
// names. Stop using it before Close.
func (g *Gateway) Transport() http.RoundTripper { return g.forwarder }

// Serve accepts connections from l, and closes l when it returns. It returns nil after Close, and
// otherwise the error of l. It may be called for several listeners.
func (g *Gateway) Serve(l net.Listener) error {
	if err := g.http.Serve(g.grpc.Split(l)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Drain moves clients to other gateways before Close. See httpserver.Drainer.
func (g *Gateway) Drain(delay time.Duration) {
	g.grpc.Drain(delay)
	g.drainer.Drain(delay)
}

// Close stops accepting connections, ends all watches and waits for the other requests. If ctx ends
// first, it aborts them and returns ctx's error.
func (g *Gateway) Close(ctx context.Context) error {
	g.endWatches()
	calls := make(chan error, 1)
	go func() { calls <- g.grpc.Close(ctx) }()
	err := g.http.Shutdown(ctx)
	g.cancelRequests()
	if err != nil {
		err = errors.Join(err, g.http.Close())
	}
	err = errors.Join(err, <-calls)
	g.channels.close()
	g.work.Wait()
	g.transport.CloseIdleConnections()
	g.members.client.CloseIdleConnections()
	return err
}
