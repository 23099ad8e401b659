package workload

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	// lockCount is the number of locks. Contenders poll for the even ones, and watch the odd ones
	// as in an election.
	lockCount  = 4
	contenders = 3 // per lock
	lockTTL    = 2 * time.Second

	listCount     = 4
	appenders     = 2  // per list
	maxListLength = 60 // elements, after which a new list is begun
)

// LockOptions configure the Locks workload.
type LockOptions struct {
	// MaxTakeover is how long a dead holder's lock may stay untaken, in addition to its TTL and any
	// time without a leader. If it is 0, takeover times are only reported.
	MaxTakeover time.Duration
	// Drift is the fraction by which the members' monotonic clocks may be wrong.
	Drift float64

	Unfenced bool // mutation: guarded resources accept any fencing token
	Blind    bool // mutation: append to lists without a compare
}

// Locks is a workload of two kinds of clients. Lock holders take locks with a TTL, write with
// fencing tokens, and sometimes stall or abandon their lock. Appenders extend lists by
// compare-and-swap.
type Locks struct {
	workers
	driver *Driver
	opt    LockOptions

	mu     sync.Mutex
	holds  []check.Hold
	stalls int
	// The remaining fields simulate a fenced resource outside the cluster.
	newest   map[string]uint64 // highest token seen, by lock
	fenced   []check.Fenced    // accepted writes
	rejected int               // rejected writes
}

// StartLocks starts the Locks workload. Check verifies its results.
func (d *Driver) StartLocks(ctx context.Context, opt LockOptions) *Locks {
	ctx, cancel := context.WithCancel(ctx)
	l := &Locks{driver: d, workers: workers{cancel: cancel}, opt: opt, newest: map[string]uint64{}}
	for i := range lockCount * contenders {
		c := d.NewClient(firstLockID+i, i, i%contenders == 0)
		l.done.Go(func() {
			defer c.Close()
			l.contend(ctx, c, i/contenders)
		})
	}
	for i := range listCount * appenders {
		c := d.NewClient(firstLockID+lockCount*contenders+i, i, false)
		l.done.Go(func() {
			defer c.Close()
			l.runAppender(ctx, c, i/appenders)
		})
	}
	d.locks = l
	d.Defer(l.Stop)
	return l
}

func lockKey(n int) string { return fmt.Sprintf("/lock%d/holder", n) }

func registerKey(n int) string { return fmt.Sprintf("/lock%d/register", n) }

// contend takes lock n whenever it can.
func (l *Locks) contend(ctx context.Context, c *Client, n int) {
	for ctx.Err() == nil {
		op := c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Create, Key: lockKey(n), TTL: int(lockTTL.Seconds())})
		switch {
		case op.Outcome == history.OK:
			l.hold(ctx, c, n, op)
		case op.Code == 105 && n%2 == 1:
			l.awaitFree(ctx, c, op)
			continue
		}
		_ = harness.Sleep(ctx, l.driver.Rest+harness.Between(c.rng, 80*time.Millisecond, 200*time.Millisecond))
	}
}

// awaitFree watches a lock until it changes, for a short time at most.
func (l *Locks) awaitFree(ctx context.Context, c *Client, op *history.Op) {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if c.http == nil {
		_ = harness.Sleep(ctx, 100*time.Millisecond)
		return
	}
	err := c.http.Watch(ctx, apiclient.Watch{Key: op.Key, From: op.Header + 1}, nil, func(history.Event) bool { return false })
	if err != nil && ctx.Err() == nil {
		_ = harness.Sleep(ctx, 100*time.Millisecond)
	}
}

// hold renews a lock a few times while writing to the resources it guards, and then releases or
// abandons it. Sometimes the holder stalls for longer than the TTL and writes without noticing that
// it has lost the lock.
func (l *Locks) hold(ctx context.Context, c *Client, n int, got *history.Op) {
	h := check.Hold{Lock: got.Key, Holder: c.ID, Token: got.Index, TTL: lockTTL, From: got.Return, Kept: got.Call, Tried: got.Return}
	kept := got
	stall := c.rng.IntN(3) == 0
	for round := range 1 + c.rng.IntN(6) {
		if stall && round == 1 {
			l.countStall()
			_ = harness.Sleep(ctx, harness.Between(c.rng, lockTTL*3/2, lockTTL*5/2))
		}
		l.writeOutside(h.Lock, c.ID, h.Token)
		l.writeInside(ctx, c, n, h.Token)
		_ = harness.Sleep(ctx, lockTTL/4)
		op := c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.CAS, Key: h.Lock, PrevValue: kept.Value, TTL: got.TTL})
		h.Tried = l.driver.Now()
		if op.Outcome != history.OK {
			l.recordHold(h) // the lock may be lost
			return
		}
		kept, h.Kept = op, op.Call
	}
	if c.rng.IntN(3) > 0 {
		h.Ended = l.driver.Now()
		c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.CAD, Key: h.Lock, PrevValue: kept.Value})
	}
	l.recordHold(h)
}

func (l *Locks) recordHold(h check.Hold) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holds = append(l.holds, h)
}

func (l *Locks) countStall() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stalls++
}

// writeOutside writes to the resource outside the cluster, which rejects tokens older than the
// newest it has seen.
func (l *Locks) writeOutside(lock string, holder int, token uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if token < l.newest[lock] && !l.opt.Unfenced {
		l.rejected++
		return
	}
	l.newest[lock] = max(l.newest[lock], token)
	l.fenced = append(l.fenced, check.Fenced{Lock: lock, Holder: holder, Token: token})
}

// writeInside writes to a register in the cluster by compare-and-swap, unless the register holds a
// newer token.
func (l *Locks) writeInside(ctx context.Context, c *Client, n int, token uint64) {
	ctx = context.WithoutCancel(ctx)
	read := c.Do(ctx, &history.Op{Kind: history.QuorumGet, Key: registerKey(n)})
	if read.Outcome != history.OK {
		return
	}
	op := &history.Op{Kind: history.Create, Key: registerKey(n), Value: c.nextValue() + "@" + strconv.FormatUint(token, 10)}
	if read.Found {
		_, text, _ := strings.Cut(read.Value, "@")
		if newest, err := strconv.ParseUint(text, 10, 64); (err != nil || newest > token) && !l.opt.Unfenced {
			return
		}
		op.Kind, op.PrevValue, op.ByIndex = history.CAS, read.Value, read.Index
		if l.opt.Unfenced {
			op.Kind, op.PrevValue, op.ByIndex = history.Set, "", 0
		}
	}
	c.Do(ctx, op)
}

// runAppender fills one list after another in directory n.
func (l *Locks) runAppender(ctx context.Context, c *Client, n int) {
	for at := 0; ctx.Err() == nil; {
		key := fmt.Sprintf("/list%d/%d", n, at)
		read := c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.QuorumGet, Key: key})
		switch {
		case read.Outcome != history.OK:
		case strings.Count(read.Value, ",") >= maxListLength:
			at++
			continue
		default:
			l.append(context.WithoutCancel(ctx), c, read)
		}
		_ = harness.Sleep(ctx, l.driver.Rest+harness.Between(c.rng, 50*time.Millisecond, 250*time.Millisecond))
	}
}

func (l *Locks) append(ctx context.Context, c *Client, read *history.Op) {
	op := &history.Op{Kind: history.Create, Key: read.Key}
	if read.Found {
		op.Kind, op.PrevValue, op.Value = history.CAS, read.Value, read.Value+","+c.nextValue()
		if l.opt.Blind {
			op.Kind, op.PrevValue = history.Set, ""
		}
	}
	c.Do(ctx, op)
}

// check stops the workload and verifies the locks and the lists.
func (l *Locks) check(ops []*history.Op, log *check.Log) {
	l.Stop()
	r := l.driver.Report
	var all, registers []string
	for n := range lockCount {
		all, registers = append(all, lockKey(n)), append(registers, registerKey(n))
	}
	r.Violate(check.Exclusion(l.holds, l.opt.Drift)...)
	r.Violate(check.Fences(l.fenced)...)
	took, late := check.TakeOvers(l.holds, ops, l.opt.Drift, l.opt.MaxTakeover)
	if l.opt.MaxTakeover > 0 {
		r.Violate(late...)
	}
	r.Count("locks held", len(l.holds))
	r.Count("stalls of holders", l.stalls)
	r.Count("fenced off", l.rejected)
	r.Count("take-overs", len(took))
	if len(took) > 0 {
		slices.Sort(took)
		r.SetFigure("taken over after, median s", took[len(took)/2].Seconds())
		r.SetFigure("taken over after, worst s", took[len(took)-1].Seconds())
	}
	r.Violate(log.Locks(all, registers)...)
	elements, found := log.Appends(func(key string) bool { return strings.HasPrefix(key, "/list") })
	r.Violate(found...)
	r.Count("appended", elements)
	if len(l.holds) == 0 || elements == 0 {
		r.MarkInconclusive("no lock was held, or nothing was appended")
	}
}
