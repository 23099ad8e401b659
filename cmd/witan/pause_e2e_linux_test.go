//go:build e2e

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// Writes whose clients give up while a member or a gateway is paused are not applied when it wakes.
func TestE2EPauseAppliesNoAbandonedWrite(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"member", "member with TLS", "gateway", "gateway with TLS"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var flags []string
			var secure *tls.Config
			if strings.HasSuffix(name, "TLS") {
				ca, u := tlstest.NewCA(t), freeHTTPS(t)
				flags = append(certFlags("", ca, ca.Issue("a")), "--listen-client-urls", u, "--advertise-client-urls", u)
				secure = ca.ClientConfig(ca.Issue("alice", tlstest.ClientOnly))
				secure.ServerName = "127.0.0.1"
			}
			if strings.HasPrefix(name, "gateway") {
				f := append(peerFlags(t, "a"), clientFlags(t)...)
				startProcess(t, t.TempDir(), f...)
				flags = append(flags, "--proxy", "on", "--initial-cluster", "a="+f[3])
			}
			abandonWrites(t, startProcess(t, t.TempDir(), flags...), secure)
		})
	}
}

// marker is the key of a call that shows that all earlier frames of its connection are in the socket.
var marker = []byte("marker")

// markedConn reports when it has written marker.
type markedConn struct {
	net.Conn
	written chan<- struct{}
}

func (c markedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if bytes.Contains(p, marker) {
		c.written <- struct{}{}
	}
	return n, err
}

func abandonWrites(t *testing.T, p *process, secure *tls.Config) {
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		if secure != nil {
			return (&tls.Dialer{Config: secure}).DialContext(ctx, "tcp", address(p.url))
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address(p.url))
	}
	connect := func() net.Conn {
		c, err := dial(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		_ = c.SetDeadline(time.Now().Add(testTimeout))
		return c
	}
	request := func(c net.Conn, line, body string) {
		fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body)
	}
	likeNetcat := func(line string) string {
		c := connect()
		request(c, line, "")
		_ = c.(interface{ CloseWrite() error }).CloseWrite()
		response, _ := io.ReadAll(c) // what is missing fails the comparison
		return string(response)
	}
	poll.Until(t, "v3 is served", func() bool { return strings.Contains(likeNetcat("GET /v3/keys/none"), " 404 ") })

	// The first connection goes to grpc-go, and the second to the relay.
	var clients []pb.KVClient
	marked := make(chan struct{}, 2)
	dialMarked := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		c, err := dial(ctx, "")
		return markedConn{c, marked}, err
	})
	for _, md := range []metadata.MD{nil, metadata.Pairs("x-forwarded-for", "192.0.2.1")} {
		c, err := grpc.NewClient("passthrough:127.0.0.1", grpc.WithTransportCredentials(insecure.NewCredentials()), dialMarked)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		clients = append(clients, pb.NewKVClient(c))
		if _, err := pb.NewKVClient(c).Range(metadata.NewOutgoingContext(t.Context(), md), &pb.RangeRequest{Key: []byte("a")}); err != nil {
			t.Fatal(err)
		}
	}
	writes := [][2]string{
		{"PUT /v2/keys/late?value=1", ""},
		{"POST /v2/batch", `{"ops":[{"op":"set","key":"/late-batch","value":"1"}]}`},
		{"PUT /v3/keys/late", "1"},
		{"POST /v3/kv/put", `{"key":"bGF0ZXI="}`},
	}
	conns := []net.Conn{connect(), connect(), connect(), connect()}

	_ = p.Signal(syscall.SIGSTOP)
	if err := unix.Waitid(unix.P_PID, p.Cmd.Process.Pid, new(unix.Siginfo), unix.WSTOPPED, nil); err != nil {
		t.Fatal(err)
	}
	for i, w := range writes {
		request(conns[i], w[0], w[1])
	}
	patience, cancel := context.WithCancel(t.Context())
	time.AfterFunc(1500*time.Millisecond, cancel)
	var calls sync.WaitGroup
	for i, c := range slices.Repeat(clients, 50) {
		calls.Go(func() {
			_, _ = c.Put(patience, &pb.PutRequest{Key: fmt.Append(nil, "late", i), Value: make([]byte, 400)})
		})
	}
	calls.Wait()
	for _, c := range clients {
		go func() { _, _ = c.Range(t.Context(), &pb.RangeRequest{Key: marker}) }()
		<-marked
	}
	for _, c := range conns {
		_ = c.Close()
	}
	_ = p.Signal(syscall.SIGCONT)

	if got := likeNetcat("PUT /v2/keys/new?value=1"); !strings.Contains(got, " 201 ") {
		t.Errorf("a new client that half-closes got %q", got)
	}
	for _, c := range clients {
		if _, err := c.Put(t.Context(), &pb.PutRequest{Key: []byte("new")}); err != nil {
			t.Error(err)
		}
	}
	if r, err := clients[0].Range(t.Context(), &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}); r.GetCount() != 1 {
		t.Errorf("%d v3 keys, want 1: %v", r.GetCount(), err)
	}
	if got := likeNetcat("GET /v2/keys/"); !strings.Contains(got, "/new") || strings.Contains(got, "/late") {
		t.Errorf("the v2 keys: %s", got)
	}
}
