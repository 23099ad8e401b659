// Package servers starts the processes that a test talks to: witan, or etcd if the flag -etcd is given.
package servers

import (
	"cmp"
	"context"
	"flag"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

var (
	witan = flag.String("witan", "../../../../bin/witan", "the witan `binary`")
	etcd  = flag.String("etcd", "", "test this etcd 3.7 `binary` instead of witan")
)

// Patience limits every wait. It is only reached when a test fails.
const Patience = 90 * time.Second

// Context returns a context that ends with the test, or after Patience.
func Context(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), Patience)
	t.Cleanup(cancel)
	return ctx
}

// Eventually calls check until it returns nil, and fails the test after Patience.
func Eventually(t *testing.T, check func() error) {
	t.Helper()
	if err := poll.For(Patience, check); err != nil {
		t.Fatal(err)
	}
}

// Start starts a cluster and waits until it serves. It is killed when the test ends.
func Start(t *testing.T, members int, flags ...string) *procs.Cluster {
	t.Helper()
	return ready(t, config(t, members, flags))
}

// StartTLS is like Start, with TLS and client certificates on all ports.
func StartTLS(t *testing.T, members int) *procs.Cluster {
	t.Helper()
	flags, err := secure.Flags(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	NeedWitan(t) // etcd's JSON gateway rejects a certificate with a common name
	c := config(t, members, flags)
	c.HTTPS = true
	return ready(t, c)
}

// StartGateway starts witan's gateway in front of a cluster, and returns its URL.
func StartGateway(t *testing.T, behind *procs.Cluster) string {
	t.Helper()
	NeedWitan(t)
	c := config(t, 1, nil)
	c.Args = func(m *procs.Member) []string {
		return []string{"--proxy=on", "--data-dir", m.DataDir, "--listen-client-urls", m.Client, "--initial-cluster", behind.Initial()}
	}
	return ready(t, c).Members[0].Client
}

// NeedWitan skips a test that cannot run against etcd.
func NeedWitan(t *testing.T) {
	t.Helper()
	if *etcd != "" {
		t.Skip("only for witan")
	}
}

// Binary returns the path of the server under test.
func Binary() string { return cmp.Or(*etcd, *witan) }

func config(t *testing.T, members int, flags []string) procs.Config {
	c := procs.Config{Kind: procs.Witan, Binary: Binary(), Members: members, Groups: 1, Dir: t.TempDir(), Extra: flags}
	if *etcd != "" {
		c.Kind = procs.Etcd37
	}
	return c
}

// New returns a cluster that is not started. When the test ends, it is killed and its logs are searched for crashes.
func New(t *testing.T, config procs.Config) *procs.Cluster {
	t.Helper()
	c, err := procs.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		if crashes, err := c.Crashes(); err != nil || len(crashes) > 0 {
			t.Errorf("the logs show crashes: %q, %v", crashes, err)
		}
	})
	return c
}

func ready(t *testing.T, config procs.Config) *procs.Cluster {
	t.Helper()
	c := New(t, config)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	if err := c.ReadyV3(Context(t)); err != nil {
		t.Fatal(err)
	}
	return c
}

// Endpoints returns the client URLs of the members.
func Endpoints(c *procs.Cluster) (urls []string) {
	for _, m := range c.Members {
		urls = append(urls, m.Client)
	}
	return urls
}

// ClientConfig returns the settings of a quiet client of these URLs.
func ClientConfig(urls ...string) clientv3.Config {
	c := clientv3.Config{Endpoints: urls, Logger: zap.NewNop()}
	if strings.HasPrefix(urls[0], "https:") {
		c.TLS = secure.ClientTLS()
	}
	return c
}

// Client returns a client of these URLs, which is closed when the test ends.
func Client(t *testing.T, urls ...string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(ClientConfig(urls...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() }) // it only repeats that the client is closed
	return c
}
