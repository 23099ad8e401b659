package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/lastaddr"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// TLS encrypts and authenticates the connections of https peer URLs.
type TLS interface {
	// Listen returns the connections of l that come from peers, after their
	// handshake. If plain is set, it also returns those without TLS.
	Listen(l net.Listener, plain bool) net.Listener
	// Client runs the handshake with host on conn, and closes conn if it fails.
	Client(ctx context.Context, conn net.Conn, host string) (net.Conn, error)
}

// Network makes the TCP connections between members. Tests have one in memory.
type Network interface {
	Listen(ctx context.Context, address string) (net.Listener, error)
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// ErrNoTLS rejects an https URL where no TLS was configured.
var ErrNoTLS = errors.New("https needs TLS settings")

// ErrScheme means that a peer URL says http where the port serves https, or the reverse.
var ErrScheme = errors.New("wrong scheme")

// ErrStalled means that a peer port accepts a connection and then stays silent. Either its process hangs, or
// the network loses large packets, such as those of a TLS handshake.
var ErrStalled = errors.New(formats.Stalled)

// ErrNotPeerPort means that a peer URL leads to an HTTP server that does not know the requests of members.
var ErrNotPeerPort = errors.New(formats.NotPeerPort)

// Dialer connects to peer ports. The zero Dialer reaches only URLs without TLS.
type Dialer struct {
	TLS     TLS
	Network Network // nil is the system's

	// Ranks gets what other members report about themselves as leaders, and supplies a Transport's own
	// report. It may be nil.
	Ranks *leadrank.Table
	// LastAddresses finds members while DNS is stale or unavailable. It may be nil.
	LastAddresses *lastaddr.Cache
}

// route returns how to connect on a network, and the cache of addresses that applies there.
func (d Dialer) route(network string) (*lastaddr.Cache, lastaddr.DialFunc) {
	system := func(ctx context.Context, address string) (net.Conn, error) {
		return (&net.Dialer{KeepAlive: 30 * time.Second}).DialContext(ctx, network, address)
	}
	switch {
	case network == "unix":
		return nil, system
	case d.Network != nil:
		return d.LastAddresses, d.Network.Dial
	}
	return d.LastAddresses, system
}

func (d Dialer) connect(ctx context.Context, network, address string) (net.Conn, error) {
	cache, dial := d.route(network)
	return cache.Dial(ctx, address, dial)
}

// dial connects to whoever is at a URL.
func (d Dialer) dial(ctx context.Context, u *url.URL) (net.Conn, error) {
	if unixsocket.Secure(u) && d.TLS == nil {
		return nil, ErrNoTLS
	}
	connecting, stop := context.WithTimeout(ctx, dialTimeout)
	defer stop()
	network, address := unixsocket.Address(u)
	conn, err := d.connect(connecting, network, address)
	if err != nil {
		return nil, err
	}
	return d.secure(ctx, conn, u)
}

// search connects to the known addresses of a URL until verify has found the member.
func (d Dialer) search(ctx context.Context, u *url.URL, verify lastaddr.Verify) error {
	if unixsocket.Secure(u) && d.TLS == nil {
		return ErrNoTLS
	}
	network, address := unixsocket.Address(u)
	cache, dial := d.route(network)
	return cache.Search(ctx, address, dialTimeout, dial, func(conn net.Conn) (bool, error) {
		conn, err := d.secure(ctx, conn, u)
		if err != nil {
			return false, err
		}
		return verify(conn)
	})
}

// markStalled wraps the timeout of a handshake on an open connection in ErrStalled.
func markStalled(err error) error {
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return fmt.Errorf("%w: %w", ErrStalled, err)
	}
	return err
}

// secure adds TLS to a connection if the URL asks for it. It closes conn if that fails.
func (d Dialer) secure(ctx context.Context, conn net.Conn, u *url.URL) (net.Conn, error) {
	if !unixsocket.Secure(u) {
		return conn, nil
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := d.TLS.Client(ctx, conn, unixsocket.Hostname(u))
	if record, ok := errors.AsType[tls.RecordHeaderError](err); ok && string(record.RecordHeader[:]) == "HTTP/" {
		return nil, fmt.Errorf("%w: the URL is https, but the port serves only http", ErrScheme)
	}
	return conn, markStalled(err)
}

// hostOf returns the Host header for a peer URL.
func hostOf(u *url.URL) string {
	if unixsocket.Is(u) {
		return "localhost"
	}
	return u.Host
}

// do sends a request, with a body of JSON or none, to the peer port at a URL. Only with http does it follow a
// redirect, which could lead to http. It ignores HTTP_PROXY, as raft's connections do.
func (d Dialer) do(ctx context.Context, method, peerURL, path string, body io.Reader) (*http.Response, error) {
	u, err := url.Parse(peerURL)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+hostOf(u)+path, body)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if u.Scheme == "http" && d.Network == nil {
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: d.connect}}
		return client.Do(req)
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return d.dial(ctx, u) }
	once := &http.Transport{DisableKeepAlives: true, DialContext: dial} // dial adds TLS
	return once.RoundTrip(req)
}
