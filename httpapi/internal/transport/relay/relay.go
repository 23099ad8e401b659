// Package relay serves the requests that come in the other version of HTTP: gRPC over HTTP/1.1, and
// anything over a connection of HTTP/2 that is not grpc-go's. Proxies send those.
//
// It is a proxy within the process. Each request goes on to its usual server, over a pipe that has the
// address and the certificate of the client (pipe.go). So that server limits, authorizes and audits it as
// any other, and no handler needs to know two versions of HTTP.
package relay

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

const (
	// maxStreams is how many requests a connection may have open. A proxy then opens another.
	maxStreams = 128

	// idlePipe is how long a pipe for calls is kept. It is short, since no limit of connections counts pipes.
	idlePipe = time.Second
)

// Config configures a Relay. All fields are required.
type Config struct {
	// HTTP1 is the server of HTTP/1.1, from httpserver.New.
	HTTP1 *http.Server

	// Calls gives a pipe, from which read has been read, to the server of gRPC.
	Calls func(nc net.Conn, read []byte)

	// Closing reports whether that server takes no more connections.
	Closing func() bool

	Limits httpserver.Limits
	Memory *budget.Budget
	Pauses *clientconn.Pauses

	// What the server of gRPC has told a client in its settings of HTTP/2.
	StreamWindow, MaxFrameBytes, MaxHeaderBytes int
}

// Relay passes requests on to their servers. It is safe for concurrent use.
type Relay struct {
	config  Config
	uploads budget.Queue // of long bodies; it leaves most of the budget to their server

	http2          *http.Server
	taken, pipes   *clientconn.Listener // of http2, and of config.HTTP1
	toGRPC, toHTTP *http.Transport

	start   sync.Once
	running sync.WaitGroup
}

// New returns a Relay, which the caller must close. It makes c.HTTP1, which must not serve yet, hand
// over the calls that it gets.
func New(c Config) *Relay {
	rl := &Relay{config: c, uploads: budget.Queue{Divisor: 16, Bounded: true}, taken: clientconn.NewListener(), pipes: clientconn.NewListener()}
	http2 := new(http.Protocols)
	http2.SetUnencryptedHTTP2(true) // TLS, if any, lies below
	rl.http2 = &http.Server{
		Handler: http.HandlerFunc(rl.serveHTTP2), Protocols: http2, ErrorLog: c.HTTP1.ErrorLog, ConnContext: c.HTTP1.ConnContext,
		ReadHeaderTimeout: c.Limits.HeaderTimeout, IdleTimeout: c.Limits.IdleTimeout, MaxHeaderBytes: c.MaxHeaderBytes,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: int(min(cmp.Or(c.Limits.MaxConcurrentStreams, maxStreams), maxStreams)),
			MaxReadFrameSize:     c.MaxFrameBytes, WriteByteTimeout: c.Limits.WriteTimeout,
			SendPingTimeout: c.Limits.PingInterval, PingTimeout: c.Limits.PingTimeout,
			// Only the windows of streams hold a client back, so that none waits for another.
			MaxReceiveBufferPerStream: c.StreamWindow, MaxReceiveBufferPerConnection: math.MaxInt32 / 2,
		},
	}
	rl.toGRPC = &http.Transport{
		DialContext: rl.dialGRPC, DisableCompression: true, IdleConnTimeout: idlePipe,
		Protocols: http2, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: c.StreamWindow, MaxReadFrameSize: c.MaxFrameBytes},
	}
	rl.toHTTP = &http.Transport{DialContext: rl.dialHTTP, DisableCompression: true, DisableKeepAlives: true}

	next, calls := c.HTTP1.Handler, c.Pauses.RejectAbandoned(http.HandlerFunc(rl.serveCall))
	c.HTTP1.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// No script in a browser can set TE.
		if isCall(r) && r.Header.Get("Te") == "trailers" && route.Of(r) == route.NotFound {
			calls.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
	return rl
}

// IsCallType reports whether a Content-Type is that of gRPC.
func IsCallType(contentType string) bool {
	rest, ok := strings.CutPrefix(contentType, "application/grpc")
	return ok && (rest == "" || rest[0] == '+' || rest[0] == ';')
}

// isCall reports whether r is for the server of gRPC. No request of a web page is: that server checks
// neither hosts nor origins.
func isCall(r *http.Request) bool {
	return r.Method == http.MethodPost && IsCallType(r.Header.Get("Content-Type")) && r.Header["Origin"] == nil
}

// Take serves a connection of HTTP/2 from its preface on. After GoAway it closes nc.
func (rl *Relay) Take(nc Conn) {
	rl.start.Do(func() {
		// These listeners fail only when they are closed.
		rl.running.Go(func() { _ = rl.http2.Serve(rl.taken) })
		rl.running.Go(func() { _ = rl.config.HTTP1.Serve(httpserver.CountLengths(rl.pipes)) })
	})
	rl.taken.Pass(nc)
}

func (rl *Relay) serveHTTP2(w http.ResponseWriter, r *http.Request) {
	conn := httpserver.ConnOf(r).(Conn)
	if conn.Backlog().Await(r.Context()) != nil {
		return // the client has left
	}
	conn.Turns().Streams.Add(1)
	defer conn.Turns().Streams.Add(-1)
	r.TLS = conn.TLSState()
	if isCall(r) {
		rl.serveCall(w, r)
	} else {
		rl.serveOther(w, r)
	}
}

// GoAway tells the clients of HTTP/2 to send their next requests elsewhere, and takes no more
// connections. It does not wait.
func (rl *Relay) GoAway() {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	_ = rl.http2.Shutdown(now) // Close waits
	_ = rl.taken.Close()
}

// Close waits for the requests over HTTP/2, which their servers must end, and closes all connections. If ctx
// ends first, it aborts the requests and returns ctx's error.
func (rl *Relay) Close(ctx context.Context) error {
	rl.start.Do(func() {}) // so that nothing starts from now on
	err := rl.http2.Shutdown(ctx)
	err = errors.Join(err, rl.http2.Close(), rl.taken.Close(), rl.pipes.Close())
	rl.running.Wait()
	return err
}
