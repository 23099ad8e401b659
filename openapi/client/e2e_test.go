//go:build e2e

package client_test

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func TestE2EEtcd(t *testing.T) {
	t.Parallel()
	testV2(t, binaries.StartEtcd(t))
}

// Each write creates an in-order key with a unique value, so one that was sent twice shows twice.
func TestE2ENoWriteTwiceUnderKills(t *testing.T) {
	t.Parallel()
	cluster := binaries.StartCluster(t, 3)
	c, ctx := connect(t, cluster.URLs()...), testContext(t)
	since := must(c.Set(ctx, "log", "", &client.SetOptions{Dir: true})).Index + 1

	var running sync.WaitGroup
	var outcomes sync.Map // value → error
	var acknowledged, unknown atomic.Int64
	writing, stop := context.WithCancel(ctx)
	defer stop()
	for range 8 {
		running.Go(func() {
			for writing.Err() == nil {
				value := rand.Text()
				_, err := c.CreateInOrder(ctx, "log", value, 0)
				outcomes.Store(value, err)
				if err == nil {
					acknowledged.Add(1)
				} else if errors.Is(err, client.ErrOutcomeUnknown) {
					unknown.Add(1)
				}
			}
		})
	}
	watched := make(chan []string, 1)
	go func() {
		var keys []string
		for r, err := range c.Watch(ctx, "log", &client.WatchOptions{Recursive: true, Stream: true, Since: since}) {
			if err != nil || r.Node.Key == "/log/end" {
				break
			}
			keys = append(keys, r.Node.Key)
		}
		watched <- keys
	}()

	kills := 0
	for ; kills < 3 || unknown.Load() == 0; kills++ {
		goal := acknowledged.Load() + 100
		binaries.Eventually(t, "writes go on", func() bool { return acknowledged.Load() > goal })
		inUse := cluster[slices.Index(cluster.URLs(), c.Endpoints()[0])]
		inUse.Restart()
		inUse.AwaitHealthy()
	}
	stop()
	running.Wait()
	binaries.Eventually(t, "the end is written", func() bool { return errorOf(c.Set(ctx, "log/end", "", nil)) == nil })

	var keys []string
	stored := make(map[string]int)
	for n, err := range c.List(ctx, "log", &client.GetOptions{MinIndex: c.Index()}) {
		stored[must(n, err).Value]++
		keys = append(keys, n.Key)
	}
	for value, outcome := range outcomes.Range {
		err, _ := outcome.(error)
		if n := stored[value.(string)]; n > 1 || !errors.Is(err, client.ErrOutcomeUnknown) && (n == 1) != (err == nil) {
			t.Errorf("a write that returned %v is stored %d times", err, n)
		}
	}
	// A write with an unknown outcome may be applied after the end.
	seen := <-watched
	wantEqual(t, seen, keys[:max(len(seen), int(acknowledged.Load()))])
	t.Logf("%d kills: %d writes acknowledged, %d unknown, %d stored, %d watched", kills, acknowledged.Load(), unknown.Load(), len(keys)-1, len(seen))
}
