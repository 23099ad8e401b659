package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	randomWatcherCount = 6   // the first one reads slowly
	indexSpread        = 100 // how far waitIndex may be before or after the current index
)

type randomWatchers struct {
	workers
	driver *Driver

	mu      sync.Mutex
	watches []check.ShortWatch // complete after Stop
}

// StartRandomWatchers starts clients that make short watches of random keys of the Mix through
// random members. A watch begins in the past, in the future, or where the previous one ended. Check
// stops these clients.
func (d *Driver) StartRandomWatchers(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	r := &randomWatchers{driver: d, workers: workers{cancel: cancel}}
	for i := range randomWatcherCount {
		r.done.Go(func() { r.run(ctx, i) })
	}
	d.randomWatchers = r
	d.Defer(r.Stop)
}

func (r *randomWatchers) run(ctx context.Context, id int) {
	rng := r.driver.Rand(1<<35 + uint64(id))
	var resume *check.ShortWatch // the previous watch, if it received events
	for ; ctx.Err() == nil; _ = harness.Sleep(ctx, r.driver.Rest) {
		w := r.draw(rng)
		if resume != nil && rng.IntN(2) == 0 {
			w = check.ShortWatch{Key: resume.Key, Recursive: resume.Recursive, From: resume.Events[len(resume.Events)-1].Index + 1}
		}
		resume = r.watch(ctx, rng, id, w)
	}
}

// draw chooses the key and the index of a watch.
func (r *randomWatchers) draw(rng *rand.Rand) check.ShortWatch {
	w := check.ShortWatch{Key: fmt.Sprintf("/dir%d", rng.IntN(mixDirs)), Recursive: true}
	switch rng.IntN(6) {
	case 0:
		w.Key = "/"
	case 1:
		w.Key = fmt.Sprintf("/queue%d/in%s", rng.IntN(mixQueues), r.driver.suffix)
	case 2:
		w.Key, w.Recursive = fmt.Sprintf("/dir%d/g0-%d%s", rng.IntN(mixDirs), rng.IntN(keysPerDir), r.driver.suffix), false
	}
	if highest := r.driver.History.Highest(); rng.IntN(5) > 0 {
		w.From = max(indexSpread+1, highest+uint64(rng.IntN(2*indexSpread))) - indexSpread
	}
	return w
}

// watch makes one watch and records its events. It returns nil if there were none.
func (r *randomWatchers) watch(ctx context.Context, rng *rand.Rand, id int, w check.ShortWatch) *check.ShortWatch {
	at := r.driver.Endpoints.Next(rng.IntN(r.driver.Endpoints.Len()))
	// A stream of etcd replays only one past event (docs/internals/v2-contract.md §2.4).
	req := apiclient.Watch{Key: w.Key, From: w.From, Recursive: w.Recursive, Stream: r.driver.Config.Kind == procs.Witan && rng.IntN(3) > 0}
	w.Watcher = fmt.Sprintf("random %d@m%d", id, at)
	most, slow := 1+rng.IntN(2*indexSpread), id == 0
	c := r.driver.Endpoints.NewClient(r.driver.Endpoints.URL(at), time.Second)
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, harness.Between(rng, 200*time.Millisecond, 4*time.Second))
	defer cancel()
	_ = c.Watch(ctx, req, func(index uint64) { w.Accepted = index }, func(e history.Event) bool {
		if e.Index > r.driver.base.index { // the log has no earlier round
			w.Events = append(w.Events, e)
		}
		if slow {
			_ = harness.Sleep(ctx, 50*time.Millisecond)
		}
		return len(w.Events) < most
	})
	if len(w.Events) == 0 {
		_ = harness.Sleep(ctx, minRedialPause+r.driver.handshakePause())
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watches = append(r.watches, w)
	return &w
}
