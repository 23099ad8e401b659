//go:build e2e

package main

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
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
