//go:build e2e && linux

package clienttest

import (
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// balancer is one address for several members, like HAProxy in "mode tcp" or a Kubernetes Service. A connection stays
// with its member. New ones go to the first member that accepts them, so that a fault hits all of them.
type balancer struct {
	url     string
	members atomic.Pointer[[]string]
	freezes atomic.Int64
}

func newBalancer(t *testing.T, urls ...string) *balancer {
	b := new(balancer)
	b.point(urls...)
	b.url = "http://" + serveTCP(t, b.relay)
	return b
}

// point stands for the health check, which affects only new connections.
func (b *balancer) point(urls ...string) {
	urls = slices.Clone(urls)
	b.members.Store(&urls)
}

// freeze makes the open connections silent, as if they led to a frozen member.
func (b *balancer) freeze() { b.freezes.Add(1) }

func (b *balancer) relay(near net.Conn) {
	age := b.freezes.Load()
	for _, url := range *b.members.Load() {
		far, err := net.Dial("tcp", procs.Address(url))
		if err != nil {
			continue
		}
		forward := func(to, from net.Conn) {
			defer to.Close()
			_, _ = io.Copy(writerFunc(func(data []byte) (int, error) {
				if b.freezes.Load() != age {
					return len(data), nil
				}
				return to.Write(data)
			}), from)
		}
		go forward(far, near)
		forward(near, far)
		return
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// serveTCP calls serve for each connection to the returned address, and then closes the connection.
func serveTCP(t *testing.T, serve func(net.Conn)) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var open sync.Map
	t.Cleanup(func() {
		_ = listener.Close()
		for conn := range open.Range {
			_ = conn.(net.Conn).Close()
		}
	})
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			open.Store(conn, nil)
			go func() {
				defer open.Delete(conn)
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// staySilent serves a connection as a frozen member does.
func staySilent(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
