//go:build e2e

package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// slowLink is a connection that reads at most 600 kB/s.
type slowLink struct{ net.Conn }

func (c slowLink) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	time.Sleep(time.Duration(n) * time.Second / 600_000)
	return n, err
}

// A client that reads slowly but steadily gets a range that takes many write timeouts.
func TestE2ESlowClientGetsARange(t *testing.T) {
	t.Parallel()
	const keys = 5
	member := startProcess(t, t.TempDir(), "--write-timeout", "1s")
	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address(member.url))
		return slowLink{conn}, err
	})
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{member.url}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{dial}, MaxUnaryRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	for i := range keys {
		if _, err := c.Put(ctx, fmt.Sprint("k", i), strings.Repeat("v", 1<<20)); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := c.Get(ctx, "k", clientv3.WithPrefix()); err != nil || len(r.Kvs) != keys {
		t.Errorf("the range is not complete: %v", err)
	}
}

// Paused clients of a gateway leave their events with the member, which must not close the gateway's connection for that.
func TestE2EPausedClientsOfAGateway(t *testing.T) {
	t.Parallel()
	const paused = 6
	flags := []string{"--memory-limit", "256MiB", "--write-timeout", "4s"}
	member := binaries.Start(t, flags...)
	gateway := binaries.StartGateway(t, member, flags...)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	healthy := watchOnce(ctx, t, gateway.URL, "quiet")
	for range paused {
		watchOnce(ctx, t, gateway.URL, "large")
	}
	write := func(key, value string) {
		t.Helper()
		req, err := http.NewRequestWithContext(ctx, http.MethodPut, member.URL+"/v3/keys/"+key, strings.NewReader(value))
		if err != nil {
			t.Fatal(err)
		}
		if code, body := do(t, req); code >= http.StatusMultipleChoices {
			t.Fatalf("PUT %s: %d %s", key, code, body)
		}
	}
	for range 8 {
		write("large", strings.Repeat("v", 600_000))
	}

	const closed = "closed a gRPC connection"
	poll.Until(t, "somebody reacts to the paused clients", func() bool {
		relieved := strings.Count(gateway.Log(), closed) + strings.Count(gateway.Log(), "ended a gRPC stream")
		return relieved >= paused || strings.Contains(member.Log(), closed)
	})
	write("quiet", "new")
	if r, err := healthy.Recv(); len(r.GetEvents()) != 1 || strings.Contains(member.Log(), closed) {
		t.Errorf("the healthy watcher got %v, %v; the member's log is:\n%s", r, err, member.Log())
	}
}

// watchOnce returns a watch on a connection of its own, which is not resumed. Its window is fixed, so the server
// notices if it is not read.
func watchOnce(ctx context.Context, t *testing.T, url, key string) pb.Watch_WatchClient {
	t.Helper()
	conn, err := grpc.NewClient(address(url), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStaticStreamWindowSize(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		t.Fatal(err)
	}
	create := &pb.WatchCreateRequest{Key: []byte(key)}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv has the error
	if _, err := stream.Recv(); err != nil {
		t.Fatal(err)
	}
	return stream
}
