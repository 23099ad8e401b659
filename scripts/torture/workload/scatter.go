package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	scatterWriters = 8
	scatterDirs    = 16 // enough top-level directories to reach every key group
)

// StartScatteredWriters starts clients that each make rate writes per second, spread over many
// top-level directories. Half of them are pinned.
func (d *Driver) StartScatteredWriters(ctx context.Context, rate int) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	for i := range scatterWriters {
		c := d.NewClient(i, i, i%2 == 0)
		done.Go(func() {
			defer c.Close()
			interval := time.Second / time.Duration(rate)
			for ctx.Err() == nil {
				begin := time.Now()
				c.Do(context.WithoutCancel(ctx), drawScattered(c.rng))
				_ = harness.Sleep(ctx, interval-time.Since(begin))
			}
		})
	}
	return func() { cancel(); done.Wait() }
}

func drawScattered(rng *rand.Rand) *history.Op {
	op := &history.Op{Kind: history.Set, Key: fmt.Sprintf("/tree%d/%d", rng.IntN(scatterDirs), rng.IntN(50))}
	switch rng.IntN(10) {
	case 0:
		op.Kind = history.Delete
	case 1:
		op.Kind, op.Key = history.Post, fmt.Sprintf("/tree%d/queue", rng.IntN(scatterDirs))
	case 2:
		op.Kind, op.Key = history.Post, "/"
	}
	return op
}
