package gateway

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/tlsconn"
)

const (
	// upstreamIdle is below the members' IdleTimeout, so that it is the gateway who
	// closes: a write could be lost otherwise.
	upstreamIdle = 90 * time.Second

	// maxIdle is how many idle connections are kept to each member.
	maxIdle = 256
)

// newTransport returns what members are spoken to with. It adds nothing to
// requests, compression included, and knows no HTTP proxy: members are near.
func newTransport(c Config, credentials *tlsconn.Credentials) *http.Transport {
	dialer := &net.Dialer{
		Timeout: c.DialTimeout,
		// A watch says nothing for hours. These find out within half a minute
		// that there is nobody at the other end any more.
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3},
	}
	timed := func(conn net.Conn, err error) (net.Conn, error) {
		if err != nil || c.ReadTimeout == 0 && c.WriteTimeout == 0 {
			return conn, err
		}
		return &timedConn{Conn: conn, read: c.ReadTimeout, write: c.WriteTimeout}, nil
	}
	t := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: maxIdle, IdleConnTimeout: upstreamIdle}
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return timed(dialer.DialContext(ctx, network, address))
	}
	if credentials != nil {
		t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			host, _, _ := net.SplitHostPort(address) // it was dialed
			return timed(credentials.Client(ctx, conn, host))
		}
	}
	return t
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
