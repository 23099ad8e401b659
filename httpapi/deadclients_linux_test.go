//go:build e2e

package httpapi_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// machine has the connections of clients that die together.
type machine struct {
	t     *testing.T
	mu    sync.Mutex
	conns []*net.TCPConn
	dead  bool
}

// machineConn sends nothing once its machine is dead, although the programs there still run.
type machineConn struct {
	net.Conn
	m *machine
}

func (c machineConn) Write(p []byte) (int, error) {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	if c.m.dead {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c machineConn) Close() error {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	if c.m.dead {
		return c.SetReadDeadline(time.Now())
	}
	return c.Conn.Close()
}

func (m *machine) dial(ctx context.Context, address string) (net.Conn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead {
		return nil, unix.ENETDOWN
	}
	c, err := (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	m.conns = append(m.conns, c.(*net.TCPConn))
	return machineConn{c, m}, nil
}

// losePower makes the sockets drop all packets, so that they acknowledge nothing.
func (m *machine) losePower() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dead = true
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	for _, c := range m.conns {
		raw, err := c.SyscallConn()
		if err != nil {
			m.t.Fatal(err)
		}
		_ = raw.Control(func(fd uintptr) { // it may be closed
			// The kernel would retransmit the rest, which is a sign of life.
			poll.Until(m.t, "all sent bytes are acknowledged", func() bool {
				unacknowledged, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
				return err == nil && unacknowledged == 0
			})
			if err := unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll); err != nil {
				m.t.Error(err)
			}
		})
		m.t.Cleanup(func() { _ = errors.Join(c.SetLinger(0), c.Close()) })
	}
}

// wait sends a request of each kind that waits, in both versions of HTTP, each on a connection of its own.
func (m *machine) wait(url string, ca *tlstest.CA) {
	const lockCall = "\x00\x00\x00\x00\x03\x0a\x01l"
	for version := 1; version <= 2; version++ {
		for path, body := range map[string]string{
			"/v2/locks/l?wait=true": "", "/v2/elections/l?wait=true": "", "/v2/barriers/l?count=99": "", "/v2/queues/l/claims?wait=true&ttl=1h": "",
			"/v3/lock/lock": `{"name":"bA=="}`, "/v3lockpb.Lock/Lock": lockCall,
		} {
			c := apitest.NewProxyClient(m.t, url, version)
			c.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) { return m.dial(ctx, address) }
			c.TLSClientConfig = ca.ClientConfig(ca.Issue("client"))
			r, _ := http.NewRequestWithContext(m.t.Context(), http.MethodPost, url+path, strings.NewReader(body))
			if body == lockCall {
				r.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
			} else if version == 2 { // its event will stay unacknowledged
				c.Open("GET /v2/keys/event?wait=true", nil)
			}
			go func() {
				if resp, err := c.RoundTrip(r); err == nil {
					_, _ = io.Copy(io.Discard, resp.Body)
					_ = resp.Body.Close()
				}
			}()
		}
	}
}

// TestDeadClients needs the kernel's TCP, and so half a minute of real time.
func TestDeadClients(t *testing.T) {
	node, ca, dying, living := apitest.V3Node(t), tlstest.NewCA(t), &machine{t: t}, &machine{t: t}
	member := apitest.Serve(t, node, httpapi.Config{})
	plain := "http://" + member
	apitest.Expect(t, member, "POST /v2/locks/l?ttl=1h", "", 201, "")
	apitest.Expect(t, member, "POST /v2/elections/l?ttl=1h", "", 201, "")
	apitest.Expect(t, member, "POST /v3/lock/lock", `{"name":"bA=="}`, 200, "key")
	await := func(waiters int) {
		t.Helper()
		poll.UntilNil(t, func() error {
			for target, keys := range map[string]int{
				"/v2/keys/locks/l": 1 + waiters, "/v2/keys/elections/l": 1 + waiters, "/v2/keys/barriers/l": waiters, "/v3/keys/l/?prefix=true": 1 + 2*waiters,
			} {
				if _, body := apitest.Request(t, member, "GET", target, ""); strings.Count(body, `"ttl"`)+strings.Count(body, `"lease"`) != keys {
					return fmt.Errorf("%s does not have %d keys: %s", target, keys, body)
				}
			}
			return nil
		})
	}

	for _, url := range []string{
		plain, "http://" + apitest.ServeGatewayWith(t, gateway.Config{}, plain),
		"https://" + apitest.RunOn(t, httpapi.NewServer(node, httpapi.Config{}), apitest.ListenTLS(t, ca)),
	} {
		dying.wait(url, ca)
		living.wait(url, ca)
	}
	dying.wait("http://"+apitest.ServeGatewayWith(t, gateway.Config{Dial: dying.dial}, plain), ca)
	await(14)
	dying.losePower()
	apitest.Expect(t, member, "PUT /v2/keys/event", "", 201, "")
	await(6)
	for range 14 {
		apitest.Expect(t, member, "POST /v2/queues/l/jobs", "", 201, "")
	}
	poll.Until(t, "only the living have claimed jobs", func() bool {
		_, body := apitest.Request(t, member, "GET", "/v2/queues/l", "")
		return strings.Contains(body, `"ready":8,"claimed":6`)
	})
}
