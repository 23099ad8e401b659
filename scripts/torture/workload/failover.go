package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	// FailoverWindow is how long writers must keep running after the leader is lost. Longer gaps
	// cannot be measured.
	FailoverWindow = 6 * time.Second
	// shortTimeout keeps a writer from waiting for a dead leader while a new one already serves.
	shortTimeout     = 200 * time.Millisecond
	writersPerMember = 3
	// minWritesBeforeLoss shows that the writers were at work when the leader was lost.
	minWritesBeforeLoss = 20
)

// StartFailoverWriters starts clients that write to the first key group through every member, as
// fast as they can.
func (d *Driver) StartFailoverWriters(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	w := &workers{cancel: cancel}
	for i := range writersPerMember * d.Config.Members {
		c := d.NewClient(i, i, true)
		c.Timeout = shortTimeout
		w.done.Go(func() {
			defer c.Close()
			key := fmt.Sprintf("%s/w%d", GroupDir(0), c.ID)
			for ctx.Err() == nil {
				if c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Set, Key: key}).Outcome != history.OK {
					_ = harness.Sleep(ctx, 5*time.Millisecond)
				}
			}
		})
	}
	return w.Stop
}

// FailoverGap returns the longest time without an acknowledged write, from the last write before
// lost to the end of the FailoverWindow. It fails if there were too few writes before lost.
func FailoverGap(ops []*history.Op, lost time.Duration) (time.Duration, error) {
	var acks []time.Duration
	for _, op := range ops {
		if op.Outcome == history.OK && op.Client < firstUnaffectedID {
			acks = append(acks, op.Return)
		}
	}
	slices.Sort(acks)
	from, _ := slices.BinarySearch(acks, lost)
	if from < minWritesBeforeLoss {
		return 0, fmt.Errorf("only %d writes before the leader was lost", from)
	}
	acks = append(acks, lost+FailoverWindow)
	var gap time.Duration
	for i := from; i < len(acks); i++ {
		gap = max(gap, acks[i]-acks[i-1])
	}
	return gap, nil
}

// UnaffectedWriters write to every key group through every member at a moderate rate. The loss of a
// member must not affect writes through other members to groups that it did not lead.
type UnaffectedWriters struct {
	workers
	driver *Driver

	mu  sync.Mutex
	ops []groupWrite
}

type groupWrite struct {
	member, group int
	op            *history.Op
}

// StartUnaffectedWriters starts UnaffectedWriters. With one key group they do nothing.
func (d *Driver) StartUnaffectedWriters(ctx context.Context) *UnaffectedWriters {
	ctx, cancel := context.WithCancel(ctx)
	u := &UnaffectedWriters{driver: d, workers: workers{cancel: cancel}}
	if d.Config.Groups == 1 {
		return u
	}
	for m := range d.Config.Members {
		for g := range d.Config.Groups {
			c := d.NewClient(firstUnaffectedID+m*d.Config.Groups+g, m, true)
			u.done.Go(func() {
				defer c.Close()
				for ctx.Err() == nil {
					op := c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Set, Key: fmt.Sprintf("%s/by%d", GroupDir(g), m)})
					u.mu.Lock()
					u.ops = append(u.ops, groupWrite{m, g, op})
					u.mu.Unlock()
					_ = harness.Sleep(ctx, 20*time.Millisecond)
				}
			})
		}
	}
	return u
}

// Check verifies the writes that should not have noticed the loss of a member, which led the groups
// led and was lost at time at. The writers must have stopped.
func (u *UnaffectedWriters) Check(lost *procs.Member, led []int, at time.Duration) error {
	var took []time.Duration
	for _, w := range u.ops {
		// A write that began earlier may have passed through the lost member.
		if w.member == lost.ID || slices.Contains(led, w.group) || w.op.Call < at || w.op.Call > at+FailoverWindow {
			continue
		}
		if w.op.Outcome != history.OK {
			u.driver.Report.Violatef("unaffected-writes", "a write to group %d failed, although its leader is alive: %s",
				w.group, w.op)
			continue
		}
		took = append(took, w.op.Return-w.op.Call)
	}
	if len(took) == 0 {
		return errors.New("nobody wrote to groups whose leader lives")
	}
	slices.Sort(took)
	u.driver.Report.Count("writes to groups whose leader lives", len(took))
	u.driver.Report.MaxFigure("other groups' p99 s", took[len(took)*99/100].Seconds())
	u.driver.Report.MaxFigure("other groups' longest write, worst s", took[len(took)-1].Seconds())
	return nil
}
