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
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/httpapi/tlsconn"
)

// Config is how a Gateway is set up.
type Config struct {
	Logger zerolog.Logger

	// Observer counts, logs and traces requests. Nil means a new one for Logger.
	Observer *observe.Observer

	// File is where the members' peer URLs are kept for the next start, "" if
	// nowhere. See SavedPeers.
	File string

	// ReadOnly lets nothing but GET and HEAD pass.
	ReadOnly bool

	// CORS lists the origins whose browsers may read answers; "*" means all. If it is empty,
	// it is the members who decide.
	CORS []string

	// Hosts lists the host names that requests without TLS may name. Empty means all.
	Hosts []string

	// Limits and Admission bound what clients may use (docs/limits.md).
	Limits    httpserver.Limits
	Admission admission.Limits

	// BodyGrace is how long the body of a request may take in any case; 0
	// means 30 s (see httpserver.Receiver).
	BodyGrace time.Duration

	// MemoryLimit is how many bytes of memory the whole process may use; 0 means 1 GiB.
	MemoryLimit int64

	// FailureWait is how long a member that failed is left alone while others
	// answer. Refresh is the time between two looks at the list of members.
	FailureWait, Refresh time.Duration

	// DialTimeout limits connecting to a member, WriteTimeout and ReadTimeout
	// each piece sent to it and received. 0 means no limit. Watches are silent
	// for as long as nothing happens, so ReadTimeout ends them.
	DialTimeout, WriteTimeout, ReadTimeout time.Duration

	// PeerTLS is for the https URLs of peer ports, where the members are listed, and
	// ClientTLS for those of client ports. nil means the system's CAs and no certificate.
	PeerTLS, ClientTLS *tlsconn.Credentials

	// healthTimeout is how long a member may take to say how it is; 0 means 2 s.
	healthTimeout time.Duration
}

// Gateway answers clients with what the members say. Its methods may be called
// from many goroutines at once.
type Gateway struct {
	config       Config
	log          zerolog.Logger
	name         string // in Via
	http         *http.Server
	proxy        *httputil.ReverseProxy
	bodies       httpserver.Receiver
	endpoints    *endpointList
	inflight     *inflight
	members      *memberPoller
	healthWanted chan struct{} // asks for a look at the members' health
	transport    *http.Transport
	client       *http.Client // for questions of our own

	drainer   httpserver.Drainer
	watchers  atomic.Int64 // being forwarded
	unhealthy atomic.Int64 // members, at the last health check

	// closing is done when Close begins. It ends the watches, and only them:
	// other requests have until the end of Close to finish.
	closing    context.Context
	endWatches context.CancelFunc

	// base is above the context of every request. cut ends it.
	base           context.Context
	cancelRequests context.CancelFunc

	work sync.WaitGroup // goroutines that live until closing
}

// Open returns a Gateway that knows no member before Follow, and says so to
// clients. Nothing is served before Serve. It must be closed.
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
	g.members = newMemberPoller(g)
	g.proxy = g.newProxy()
	g.closing, g.endWatches = context.WithCancel(context.Background())
	g.base, g.cancelRequests = context.WithCancel(context.Background())
	g.http = httpserver.New(c.Observer.Wrap(httpserver.Hosts(c.Hosts).Allow(g.handler())), g.base, c.Limits, g.log)
	g.work.Go(func() { g.healthLoop(g.closing) })
	return g
}

// Follow makes the gateway ask at the peer URLs who the members are, and keep
// asking. It is called once, before Close.
func (g *Gateway) Follow(peerURLs []string) {
	g.members.peers = peerURLs
	g.work.Go(func() { g.members.run(g.closing) })
}

// refreshSoon asks for a look at who the members are and how: one has failed.
func (g *Gateway) refreshSoon() {
	for _, wanted := range []chan struct{}{g.members.pollWanted, g.healthWanted} {
		select {
		case wanted <- struct{}{}:
		default: // somebody has asked already
		}
	}
}

// Checks returns what answers /health and its like, and nothing else. See httpserver.Checks.
func (g *Gateway) Checks() http.Handler { return httpserver.Checks(g.http.Handler) }

// Serve accepts connections from l until Close, closes l and returns nil, or
// returns the error that broke l. It may be called for several listeners.
func (g *Gateway) Serve(l net.Listener) error {
	if err := g.http.Serve(httpserver.CountLengths(l)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Drain moves clients to other gateways before Close. See httpserver.Drainer.
func (g *Gateway) Drain(delay time.Duration) { g.drainer.Drain(delay) }

// Close refuses new connections, ends all watches and waits for the other
// requests to finish. When ctx ends first, what is left is cut off and the
// error is ctx's.
func (g *Gateway) Close(ctx context.Context) error {
	g.endWatches()
	err := g.http.Shutdown(ctx)
	g.cancelRequests()
	if err != nil {
		err = errors.Join(err, g.http.Close())
	}
	g.work.Wait()
	g.transport.CloseIdleConnections()
	g.members.client.CloseIdleConnections()
	return err
}
