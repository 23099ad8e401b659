//go:build e2e

package monitortest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// TestE2ERollingRestart restarts three members in turn. One client begins at each
// member, and one uses a gateway. No request may fail, and no event may be missed.
func TestE2ERollingRestart(t *testing.T) {
	t.Parallel()
	members := binaries.StartCluster(t, 3, "--groups", "3", "--shutdown-delay", "500ms")
	gateway := binaries.StartGateway(t, members[0])
	awaitMetrics(t, gateway.URL, "witan_gateway_members 3")
	urls := members.URLs()
	counters := []*counter{startCounter(t, "/gateway", gateway.URL)}
	for i, m := range members {
		counters = append(counters, startCounter(t, "/"+m.Name, slices.Concat(urls[i:], urls[:i])...))
	}
	for _, m := range members {
		m.Signal(syscall.SIGTERM)
		awaitLog(t, m, "witan has stopped")
		m.Restart()
		binaries.Eventually(t, m.Name+" is ready", func() bool { return get(m.URL+"/readyz") == `{"status":"ok"}`+"\n" })
		for _, c := range counters {
			goal := c.written.Load() + 20
			binaries.Eventually(t, c.key+" goes on", func() bool { return c.watched.Load() >= goal || t.Failed() })
		}
	}
	for _, c := range counters {
		c.stop()
		t.Logf("%s: %d writes and quorum reads, %d events, longest gap %v", c.key, c.written.Load(), c.watched.Load(), c.gap.Round(time.Millisecond))
	}
}

// counter increments a key by compare-and-swap, so that a lost or repeated write
// fails, and follows the key with long polls.
type counter struct {
	key              string
	client           *client.Client
	written, watched atomic.Int64
	gap              time.Duration // the longest between two writes; read it after stop
	stop             func()
}

func startCounter(t *testing.T, key string, endpoints ...string) *counter {
	t.Helper()
	c := &counter{key: key, client: newClient(t, endpoints...)}
	first, err := c.client.Set(t.Context(), key, "0", nil)
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for _, work := range []func(context.Context, uint64) error{c.write, c.watch} {
		running.Go(func() {
			if err := work(ctx, first.Node.ModifiedIndex); ctx.Err() == nil {
				t.Errorf("%s: %v", key, err)
			}
		})
	}
	c.stop = func() { cancel(); running.Wait() }
	t.Cleanup(c.stop)
	return c
}

func (c *counter) write(ctx context.Context, index uint64) error {
	pace := time.Tick(5 * time.Millisecond)
	for last := time.Now(); ; <-pace {
		if _, err := c.client.Set(ctx, c.key, strconv.FormatInt(c.written.Load()+1, 10), &client.SetOptions{PrevIndex: index}); err != nil {
			return err
		}
		c.written.Add(1)
		c.gap, last = max(c.gap, time.Since(last)), time.Now()
		read, err := c.client.Get(ctx, c.key, &client.GetOptions{Quorum: true})
		if err != nil {
			return err
		}
		index = read.Node.ModifiedIndex
	}
}

func (c *counter) watch(ctx context.Context, index uint64) error {
	for event, err := range c.client.Watch(ctx, c.key, &client.WatchOptions{Since: index + 1}) {
		if err != nil {
			return err
		}
		if want := strconv.FormatInt(c.watched.Add(1), 10); event.Node.Value != want {
			return fmt.Errorf("the watch got %s, want %s", event.Node.Value, want)
		}
	}
	return nil
}

func newClient(t *testing.T, endpoints ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: endpoints, Timeout: time.Minute})
	must(t, err)
	t.Cleanup(c.Close)
	return c
}
