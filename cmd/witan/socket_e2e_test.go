//go:build e2e

package main

import (
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client"
)

// A member and a gateway that have nothing but sockets serve both APIs and the probes.
func TestE2EUnixSockets(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("/tmp", "witan") //nolint:usetesting // that of the test may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	member, secure, peers := "unix://"+dir+"/member", "unixs://"+dir+"/member", "unix://"+dir+"/peers"
	metrics, gateway := "unix://"+dir+"/metrics", "unix://"+dir+"//gateway"
	launchMember(t, t.TempDir(), "--proxy=on", "--initial-cluster", "default="+peers, "--listen-client-urls", gateway, "--proxy-refresh-interval=20")
	startProcess(t, t.TempDir(), "--listen-client-urls", member, "--listen-client-http-urls", secure, "--auto-tls", "--advertise-client-urls", member,
		"--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers, "--listen-metrics-urls", metrics, "--heartbeat-interval=10", "--election-timeout=100")

	var out strings.Builder
	if run(t.Context(), []string{"health", "--wait=1m"}, []string{"ETCD_LISTEN_METRICS_URLS=" + metrics}, &out, &out) != exitOK {
		t.Fatal(&out)
	}
	for i, endpoint := range []string{member, secure, gateway} {
		var config *tls.Config
		if endpoint == secure {
			config = &tls.Config{InsecureSkipVerify: true}
		}
		c, err := client.New(client.Config{Endpoints: []string{endpoint}, TLS: config})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		poll.Until(t, endpoint+" lists the members", func() bool { return c.Sync(t.Context()) == nil })
		if !slices.Equal(c.Endpoints(), []string{endpoint}) {
			t.Errorf("%s became %v", endpoint, c.Endpoints())
		}
		key := fmt.Sprint("/k", i)
		if _, err := c.Set(t.Context(), key, "v", nil); err != nil {
			t.Errorf("%s: %v", endpoint, err)
		}
		v3, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: config, Logger: zap.NewNop(), DialTimeout: testTimeout})
		if err != nil {
			t.Fatal(err)
		}
		defer v3.Close()
		if _, err := v3.Put(t.Context(), key, "v"); err != nil {
			t.Errorf("%s: %v", endpoint, err)
		}
	}
}
