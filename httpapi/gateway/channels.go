package gateway

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const (
	// handshakeTime is for TLS and for the settings of HTTP/2, after the dial.
	handshakeTime = 5 * time.Second

	// The window of a stream is what a member may send for a client that does not read. It also bounds the
	// speed of a large response, so it grows with the memory.
	minWindow, maxWindow, memoryPerWindow = 64 << 10, 512 << 10, 4096

	// maxAvoided is how many connections to a member are avoided for their large responses.
	maxAvoided = 8
)

// channels has the HTTP/2 connections for gRPC, which all clients share. It is safe for concurrent use.
// They are not grpc-go's, whose client can receive a message only as a whole.
type channels struct {
	config *Config

	mu     sync.Mutex
	conns  map[url.URL][]*channel // one that is not used closes after upstreamIdle
	dials  map[url.URL]*dialing
	closed bool
}

func newChannels(config *Config) *channels {
	return &channels{config: config, conns: map[url.URL][]*channel{}, dials: map[url.URL]*dialing{}}
}

// channel is one connection to a member.
type channel struct {
	*http.ClientConn

	// large counts the responses that pass at their client's speed. A member that is short of memory holds back
	// the other responses of their connection, so new calls avoid it.
	large atomic.Int64
}

// dialing is a connection that is being made.
type dialing struct {
	done chan struct{}
	err  error
}

// reserve returns a connection that has a stream reserved for one RoundTrip.
func (c *channels) reserve(ctx context.Context, member url.URL) (*channel, error) {
	for {
		conn, d := c.pick(member)
		if conn != nil {
			return conn, nil
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-d.done:
			if d.err != nil {
				return nil, d.err
			}
		}
	}
}

// pick reserves a stream, or else returns the dial to wait for.
func (c *channels) pick(member url.URL) (*channel, *dialing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, conn := range c.conns[member] {
		if (i >= maxAvoided || conn.large.Load() == 0) && conn.Reserve() == nil {
			return conn, nil
		}
	}
	if c.dials[member] == nil {
		d := &dialing{done: make(chan struct{})}
		c.dials[member] = d
		go c.add(member, d)
	}
	return nil, c.dials[member]
}

// add makes a connection, and forgets those that have closed.
func (c *channels) add(member url.URL, d *dialing) {
	defer close(d.done)
	conn, err := c.connect(member)
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.dials, member)
	switch d.err = err; {
	case err != nil:
	case c.closed:
		d.err = cmp.Or(conn.Close(), net.ErrClosed)
	default:
		open := slices.DeleteFunc(c.conns[member], func(old *channel) bool { return old.Err() != nil })
		c.conns[member] = append(open, &channel{ClientConn: conn})
	}
}

// connect waits for the member's settings, so that no write is sent to one that hangs or rejects the gateway.
func (c *channels) connect(member url.URL) (*http.ClientConn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), c.config.DialTimeout+handshakeTime)
	defer cancel()
	greeting := make(chan error, 1)
	t := &http.Transport{
		Protocols: new(http.Protocols), DisableCompression: true, IdleConnTimeout: upstreamIdle,
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: int(min(max(c.config.MemoryLimit/memoryPerWindow, minWindow), maxWindow))},
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			conn, err := c.dial(ctx, member)
			if err != nil {
				return nil, err
			}
			return &greetedConn{Conn: conn, greeting: greeting}, nil
		},
	}
	t.Protocols.SetUnencryptedHTTP2(true) // dial adds TLS
	conn, err := t.NewClientConn(ctx, "http", authority(member))
	if err != nil {
		return nil, err
	}
	select {
	case err = <-greeting:
	case <-ctx.Done():
		err = errNoSettings
	}
	if err != nil {
		_ = conn.Close() // it has failed already
		return nil, cmp.Or(certificateError(err), err)
	}
	return conn, nil
}

// authority returns the HOST:PORT of a member. For a socket it only fills the header of a call.
func authority(member url.URL) string {
	switch {
	case unixsocket.Is(&member):
		return "localhost:80"
	case member.Port() != "":
		return member.Host
	case member.Scheme == "https":
		return member.Host + ":443"
	}
	return member.Host + ":80"
}

func (c *channels) dial(ctx context.Context, member url.URL) (net.Conn, error) {
	network, address := unixsocket.Address(&member)
	if !unixsocket.Is(&member) {
		address = authority(member)
	}
	conn, err := c.config.dial(ctx, network, address)
	if err != nil || !unixsocket.Secure(&member) {
		return conn, err
	}
	if c.config.ClientTLS == nil {
		ctx, cancel := c.config.withDialTimeout(ctx)
		defer cancel()
		secure := tls.Client(conn, &tls.Config{ServerName: unixsocket.Hostname(&member), MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}})
		if err := secure.HandshakeContext(ctx); err != nil {
			_ = conn.Close() // it has failed already
			return nil, err
		}
		return secure, nil
	}
	conn, err = c.config.ClientTLS.ClientHTTP2(ctx, conn, unixsocket.Hostname(&member))
	return conn, cmp.Or(certificateError(err), err)
}

// close closes all connections. No call may follow.
func (c *channels) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, conns := range c.conns {
		for _, conn := range conns {
			_ = conn.Close() // fails only if it is closed
		}
	}
}

var errNoSettings = errors.New("the member has not answered in HTTP/2")

// greetedConn reports whether the first bytes that it reads are the settings of HTTP/2.
type greetedConn struct {
	net.Conn
	greeting chan<- error // nil after the first Read
}

func (c *greetedConn) Read(p []byte) (int, error) {
	if c.greeting == nil {
		return c.Conn.Read(p)
	}
	const typeAt = 3 // in the header of a frame
	n, err := io.ReadAtLeast(c.Conn, p, typeAt+1)
	if err == nil && http2.FrameType(p[typeAt]) != http2.FrameSettings {
		err = errNoSettings
	}
	c.greeting <- err
	c.greeting = nil
	return n, err
}
