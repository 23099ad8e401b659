package workload

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const durabilityWriters = 8

// StartDurabilityWriters starts clients that create keys as fast as they can, and sometimes
// overwrite or delete one. Each round has its own keys and client IDs.
func (d *Driver) StartDurabilityWriters(ctx context.Context, round int) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	for i := range durabilityWriters {
		c := d.NewClient(i+durabilityWriters*round, i, true)
		done.Go(func() {
			defer c.Close()
			// Renaming the directory would change its key group, and so what a seed reproduces.
			key := func(n int) string { return fmt.Sprintf("/scribe%d/r%d-%d", i, round, n) }
			for n := 0; ctx.Err() == nil; n++ {
				op := &history.Op{Kind: history.Set, Key: key(n)}
				switch n % 10 {
				case 8:
					op.Key = key(n - 5)
				case 9:
					op.Kind, op.Key = history.Delete, key(n-7)
				}
				if c.Do(context.WithoutCancel(ctx), op).Outcome != history.OK {
					_ = harness.Sleep(ctx, 5*time.Millisecond)
				}
			}
		})
	}
	return func() { cancel(); done.Wait() }
}

// CheckDurable lists the tree and verifies that it reflects every acknowledged write. firstOp is
// the position in the history at which the current cluster began.
func (d *Driver) CheckDurable(ctx context.Context, round, firstOp int) error {
	c := d.Endpoints.NewClient(d.ClientURLs()[round%d.Config.Members], harness.StartTimeout)
	defer c.Close()
	at := d.Now()
	l, err := c.List(ctx, "/", true)
	if err != nil {
		return err
	}
	l.At = at
	ops := d.History.Ops()[firstOp:]
	lost := check.Durable(ops, l, allKeys)
	d.Report.Violate(lost...)
	written := 0
	for _, op := range ops {
		if op.Kind.Writes() && op.Outcome == history.OK {
			written++
		}
	}
	if written == 0 {
		d.Report.MarkInconclusive("round %d: nothing was acknowledged before the cut", round)
	}
	d.Logf("round %d: %d writes acknowledged so far, %d keys there, %d wrong", round, written, len(l.Nodes), len(lost))
	d.Report.Count("keys compared with acknowledgements", len(l.Nodes))
	return nil
}

// CheckIndexes verifies that the writes from position firstOp of the history on have unique
// indexes, in real-time order.
func (d *Driver) CheckIndexes(firstOp int) {
	ops := d.History.Ops()[firstOp:]
	d.Report.Violate(check.Unique(ops)...)
	d.Report.Violate(check.RealTime(ops, check.OrderOf(d.Config.Groups))...)
}
