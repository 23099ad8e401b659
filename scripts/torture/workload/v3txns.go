package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// The clients collide on a few sets of keys, and move on to new ones from time to time, which keeps
// each search for a linearization short.
const (
	v3Sets              = 3
	v3KeysPerSet        = 3
	v3TxnsPerGeneration = 600
	// v3MoveOdds means that a client moves to the next member after one in so many operations, so that
	// clients do not gather on the members that never fail.
	v3MoveOdds = 50
)

// runTxns performs rate random operations per second until ctx ends.
func (l *v3Load) runTxns(ctx context.Context, c *v3Client, rate int) {
	known := map[string]history.KV{} // what this client last saw of a key
	c.padding = l.driver.Padding
	interval := time.Second / time.Duration(rate)
	for {
		t := l.draw(c, known)
		if c.do(ctx, t) {
			for _, kv := range t.Seen {
				known[kv.Key] = kv
			}
			for _, kv := range t.Puts {
				if kv.Mod = t.Revision; t.Succeeded {
					known[kv.Key] = kv
				}
			}
		}
		if c.rng.IntN(v3MoveOdds) == 0 {
			c.moveOn()
		}
		if harness.Sleep(ctx, harness.Between(c.rng, interval/2, interval*3/2)) != nil {
			return
		}
	}
}

// draw chooses the next operation. It reads every key that it deletes.
func (l *v3Load) draw(c *v3Client, known map[string]history.KV) *history.Txn {
	set := fmt.Sprintf("%s%d-%d%s/", v3Keys, l.drawn.Add(1)/v3TxnsPerGeneration, c.rng.IntN(v3Sets), l.driver.suffix)
	var keys []string
	for _, i := range c.rng.Perm(v3KeysPerSet) {
		keys = append(keys, fmt.Sprint(set, i))
	}
	unchanged := func(key string) history.KV {
		want := history.KV{Key: key, Value: known[key].Value}
		if c.rng.IntN(2) == 0 {
			want.Mod = known[key].Mod
		}
		return want
	}
	t := &history.Txn{Reads: keys[:1]}
	switch n := c.rng.IntN(100); {
	case n < 20: // get
	case n < 25:
		t.Stale = true
	case n < 35:
		t.Reads = keys
	case n < 55:
		t.Puts = []history.KV{c.put(keys[0], 0)}
	case n < 62:
		t.Deletes = keys[:1]
	case n < 80: // compare-and-swap, or create
		t.If, t.Puts = []history.KV{unchanged(keys[0])}, []history.KV{c.put(keys[0], 0)}
	case n < 90:
		t.Reads, t.Puts = keys, []history.KV{c.put(keys[0], 0), c.put(keys[1], 0)}
	default:
		t.If, t.Reads = []history.KV{unchanged(keys[0]), unchanged(keys[2])}, keys
		t.Puts, t.Deletes = []history.KV{c.put(keys[0], 0), c.put(keys[1], 0)}, keys[2:]
	}
	return t
}
