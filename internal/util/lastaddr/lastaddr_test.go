package lastaddr

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

type connTo struct {
	net.Conn
	address string
}

func (c connTo) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.address))
}

func (connTo) Close() error { return nil }

func TestDial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name, first, second = "peer.test:2380", "127.0.0.1:2380", "[::1]:2380"
		failure, unknown := &net.DNSError{IsTemporary: true}, &net.DNSError{IsNotFound: true}
		var log strings.Builder
		c := New(zerolog.New(&log))
		for _, step := range []struct {
			what         string
			takes        time.Duration
			err          error
			answer, want string
		}{
			{what: "DNS has never responded", err: failure},
			{what: "it responds", answer: first, want: first},
			{what: "it fails", err: failure, want: first},
			{what: "it is silent", takes: lookupTimeout, err: failure, want: first},
			{what: "it does not know the name", err: unknown},
			{what: "it is slow, and the host has moved", takes: 3 * time.Second, answer: second, want: first},
			{what: "it is still slow", takes: 3 * time.Second, answer: second, want: second},
			{what: "the host has moved back", answer: first, want: first},
		} {
			begun, got := time.Now(), ""
			conn, err := c.Dial(t.Context(), name, func(_ context.Context, address string) (net.Conn, error) {
				if address != name {
					return connTo{address: address}, nil
				}
				time.Sleep(step.takes)
				return connTo{address: step.answer}, step.err
			})
			if err == nil {
				got = conn.RemoteAddr().String()
				c.Suggest(name, connTo{address: "127.0.0.9:9"}.RemoteAddr()) // it must not replace an address
			}
			if got != step.want || time.Since(begun) > headStart {
				t.Errorf("%s: reached %q after %v, want %q (%v)", step.what, got, time.Since(begun), step.want, err)
			}
			time.Sleep(time.Minute)
		}
		if strings.Count(log.String(), "\n") != 1 {
			t.Errorf("one outage has logged:\n%s", &log)
		}
	})
}
