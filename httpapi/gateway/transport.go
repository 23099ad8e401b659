package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const (
	// upstreamIdle is how long an idle connection to a member is kept. It is below the members'
	// IdleTimeout: if the member closed first, a write could be lost.
	upstreamIdle = 90 * time.Second

	// maxIdle is how many idle connections are kept to each member.
	maxIdle = 256
)

func (c *Config) withDialTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.DialTimeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, c.DialTimeout)
}

// dial connects to a member within DialTimeout.
func (c *Config) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := c.withDialTimeout(ctx)
	defer cancel()
	if c.Dial != nil && network != "unix" {
		return c.Dial(ctx, address)
	}
	// A watch can be idle for hours. TCP keep-alive detects a dead member within 30 s.
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3}}
	return dialer.DialContext(ctx, network, address)
}

// newTransport returns a transport for connections to members. It does not ask for compression and
// ignores HTTP_PROXY.
func newTransport(c Config, credentials *tlsconn.Credentials) *unixsocket.Transport {
	timed := func(conn net.Conn, err error) (net.Conn, error) {
		if err != nil || c.ReadTimeout == 0 && c.WriteTimeout == 0 {
			return conn, err
		}
		return &timedConn{Conn: conn, read: c.ReadTimeout, write: c.WriteTimeout}, nil
	}
	t := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: maxIdle, IdleConnTimeout: upstreamIdle}
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return timed(c.dial(ctx, network, address))
	}
	if credentials != nil {
		t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := c.dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			host, _, _ := net.SplitHostPort(address) // valid for TCP, since the dial succeeded
			if network == "unix" {
				host = unixsocket.ServerName(address)
			}
			return timed(credentials.Client(ctx, conn, host))
		}
	}
	return unixsocket.NewTransport(t)
}

// certificateError returns err with advice if a certificate was rejected on the way to a client
// port, and otherwise nil.
func certificateError(err error) error {
	rejection, ok := errors.AsType[*tlserror.RefusedError](err)
	if !ok {
		return nil
	}
	return fmt.Errorf("%w; a gateway needs --trusted-ca-file with the CA of the members' client ports, "+
		"and --client-cert-file and --client-key-file with a certificate that they accept there", rejection)
}

// timedConn limits the time of every single read and write.
type timedConn struct {
	net.Conn
	read, write time.Duration // 0 = no limit
}

func (c *timedConn) Read(p []byte) (int, error) {
	if c.read > 0 {
		if err := c.SetReadDeadline(time.Now().Add(c.read)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Read(p)
}

func (c *timedConn) Write(p []byte) (int, error) {
	if c.write > 0 {
		if err := c.SetWriteDeadline(time.Now().Add(c.write)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(p)
}
