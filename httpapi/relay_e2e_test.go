//go:build e2e

package httpapi_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// startHAProxy returns the address of an HAProxy with this server line. It adds no header, and shares
// its connections among all clients.
func startHAProxy(t *testing.T, program, server string) string {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	socket, err := l.File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	config := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(config, fmt.Appendf(nil, "global\n nbthread 1\n maxconn 100\nlisten witan\n mode http\n bind fd@3\n"+
		" timeout connect 1m\n timeout client 1m\n timeout server 1m\n option abortonclose\n http-reuse always\n server s %s\n", server), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "-db", "-f", config)
	cmd.ExtraFiles = []*os.File{socket}
	launch.ForTest(t, cmd)
	return l.Addr().String()
}

// TestE2EHAProxy sends gRPC and JSON through HAProxy, in each way in which that can speak to a server.
func TestE2EHAProxy(t *testing.T) {
	launch.KeepInShort(t)
	haproxy := binaries.Program(t, "haproxy")
	ca := tlstest.NewCA(t)
	member := apitest.RunOn(t, httpapi.NewServer(apitest.V3Node(t), httpapi.Config{}), apitest.ListenTLS(t, ca))
	front := apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+member)
	cert, both := ca.Issue("proxy"), filepath.Join(t.TempDir(), "proxy.pem")
	public, _ := os.ReadFile(cert.File)
	private, _ := os.ReadFile(cert.KeyFile)
	if err := os.WriteFile(both, append(public, private...), 0o600); err != nil {
		t.Fatal(err)
	}
	secure := member + " ssl ca-file " + ca.File + " crt " + both
	for name, server := range map[string]string{
		"both": secure + " alpn h2,http/1.1", "h2": secure + " alpn h2", "h2c": member + " proto h2",
		"gateway": front, "gateway with h2c": front + " proto h2",
	} {
		t.Run(name, func(t *testing.T) { useThroughProxy(t, startHAProxy(t, haproxy, server)) })
	}
}

func useThroughProxy(t *testing.T, address string) {
	c := apitest.DialGRPC(t, address)
	watch := c.WatchKey(c.Ctx) // so a call opens the connection that all share
	for _, size := range []int{1, 1 << 20} {
		// HAProxy stops reading the connection while one stream is unread, so the event may hold up the put's answer.
		put := make(chan error, 1)
		go func() { put <- c.PutKey(size) }()
		apitest.ExpectStatus(t, "the event of a put", apitest.ErrOf(watch.Recv()), "OK")
		apitest.ExpectStatus(t, "the put", <-put, "OK")
		apitest.ExpectStatus(t, "get", c.GetKey(), "OK")
	}
	apitest.ExpectStatus(t, "a refusal", apitest.ErrOf(c.Range(c.Ctx, &pb.RangeRequest{})), "InvalidArgument etcdserver: key is not provided")
	apitest.ExpectStatus(t, "a call that is refused while it is sent", c.PutKey(3<<20), "ResourceExhausted")
	unreadable := c.WatchKey(c.Ctx)
	apitest.ExpectStatus(t, "sending a key that is no message", unreadable.SendMsg(&pb.PutRequest{Key: []byte{0xff}}), "OK")
	apitest.ExpectStatus(t, "a stream that the server ends", apitest.ErrOf(unreadable.Recv()), "Internal grpc: error unmarshalling")

	for version := 1; version <= 2; version++ {
		web := apitest.NewProxyClient(t, "http://"+address, version)
		web.Expect("POST /v3/kv/range", `{"key":"YQ=="}`, `"revision"`)
		longPoll := web.Open("GET /v2/keys/k?wait=true", nil)
		events := bufio.NewReader(web.Open("POST /v3/watch", strings.NewReader(`{"create_request":{"key":"YQ=="}}`)).Body)
		web.Expect("PUT /v2/keys/k?value=v", "", `"value":"v"`)
		if event, err := io.ReadAll(longPoll.Body); !strings.Contains(string(event), `"value":"v"`) {
			t.Errorf("a long poll: %q, %v", event, err)
		}
		if line, err := events.ReadString('\n'); !strings.Contains(line, `"created":true`) {
			t.Errorf("a watch as JSON: %q, %v", line, err)
		}
	}

	lock := &v3lockpb.LockRequest{Name: c.Key()}
	queued := func(want int64) func() bool {
		return func() bool {
			r, _ := c.Range(c.Ctx, &pb.RangeRequest{Key: append(c.Key(), '/'), RangeEnd: append(c.Key(), '0')})
			return r.GetCount() == want
		}
	}
	apitest.ExpectStatus(t, "lock", apitest.ErrOf(v3lockpb.NewLockClient(c).Lock(c.Ctx, lock)), "OK")
	waiting, giveUp := context.WithCancel(c.Ctx)
	go func() { _, _ = v3lockpb.NewLockClient(c).Lock(waiting, lock) }()
	poll.Until(t, "a second lock waits", queued(2))
	giveUp()
	poll.Until(t, "it has left the queue with its client", queued(1))
}
