package gateway

import (
	"cmp"
	"context"
	"crypto/tls"
	"math"
	"net"
	"net/url"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/witan-kv/witan/httpapi/internal/grpcserver"
)

const (
	// A member that was down is dialed again this soon. Until then its calls fail without a try.
	minRedial, maxRedial = 50 * time.Millisecond, 250 * time.Millisecond

	// handshakeTime is for TLS and for the settings of HTTP/2, after the dial.
	handshakeTime = 5 * time.Second

	// The window of a stream is what a member may send for a client that does not read.
	streamWindow, channelWindow = 64 << 10, 4 << 20
)

// channels has one gRPC connection to each member that has been called, which all clients share. It is
// safe for concurrent use.
type channels struct {
	config *Config

	mu    sync.Mutex
	conns map[url.URL]*grpc.ClientConn // one that is not used gives up its socket after upstreamIdle
}

func (c *channels) to(member url.URL) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn := c.conns[member]; conn != nil {
		return conn, nil
	}
	conn, err := grpc.NewClient("passthrough:///"+member.Host,
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return c.dial(ctx, member) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()), // dial adds TLS
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: minRedial, Multiplier: 2, Jitter: 0.2, MaxDelay: maxRedial},
			MinConnectTimeout: c.config.DialTimeout + handshakeTime,
		}),
		grpc.WithIdleTimeout(upstreamIdle),
		grpc.WithStaticStreamWindowSize(streamWindow),
		grpc.WithStaticConnWindowSize(channelWindow),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(grpcserver.Codec{}), grpc.MaxCallRecvMsgSize(math.MaxInt32)),
	)
	if err == nil {
		c.conns[member] = conn
	}
	return conn, err
}

func (c *channels) dial(ctx context.Context, member url.URL) (net.Conn, error) {
	dialer, address := newDialer(c.config.DialTimeout), net.JoinHostPort(member.Hostname(), cmp.Or(member.Port(), member.Scheme))
	if member.Scheme == "https" && c.config.ClientTLS == nil {
		return (&tls.Dialer{NetDialer: dialer, Config: &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}}}).DialContext(ctx, "tcp", address)
	}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil || member.Scheme != "https" {
		return conn, err
	}
	conn, err = c.config.ClientTLS.ClientHTTP2(ctx, conn, member.Hostname())
	return conn, cmp.Or(certificateError(err), err)
}

// close closes all connections. No call may follow.
func (c *channels) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close() // fails only if it is closed
	}
}
