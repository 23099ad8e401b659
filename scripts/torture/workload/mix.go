package workload

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// The keys of a Mix are few, so that clients collide. They lie in several top-level directories,
// and therefore in several key groups.
const (
	mixDirs    = 6
	keysPerDir = 3
	mixQueues  = 2
)

// Mix is the main workload: several clients perform all kinds of operations on a few hot keys.
type Mix struct {
	workers
	driver       *Driver
	ctx          context.Context // kept for clients that are added later
	rate         int
	opsPerKeySet int
	clients      int          // started so far, and the next client's ID
	count        atomic.Int64 // operations so far
}

// opShare says how often a kind of operation is drawn.
type opShare struct {
	kind  history.Kind
	share int // percent
}

func opShares() []opShare {
	return []opShare{
		{history.QuorumGet, 30},
		{history.Get, 5},
		{history.Set, 25},
		{history.CAS, 16},
		{history.Create, 5},
		{history.Update, 5},
		{history.Delete, 4},
		{history.CAD, 3},
		{history.Post, 7},
	}
}

// StartMix starts two clients pinned to each member and two that fail over. Each performs rate
// operations per second. After every opsPerKeySet operations they move on to new keys. The
// workload of the v3 API runs beside them, at half the rate.
func (d *Driver) StartMix(ctx context.Context, rate, opsPerKeySet int) *Mix {
	d.StartV3(ctx, (rate+1)/2)
	ctx, cancel := context.WithCancel(ctx)
	m := &Mix{driver: d, workers: workers{cancel: cancel}, opsPerKeySet: opsPerKeySet, rate: rate, ctx: ctx}
	for i := range 2*d.Config.Members + 2 {
		m.startClient(i, i < 2*d.Config.Members)
	}
	return m
}

// Stop stops the clients of both APIs and waits for them. It may be called more than once.
func (m *Mix) Stop() {
	m.cancel()
	m.driver.StopV3()
	m.done.Wait()
}

// AddMember starts two clients pinned to a member that has joined.
func (m *Mix) AddMember(member int) {
	m.startClient(member, true)
	m.startClient(member, true)
}

func (m *Mix) startClient(member int, pinned bool) {
	c := m.driver.NewClient(m.clients, member, pinned)
	c.corruption, c.padding = m.driver.Mutations.Corruption, m.driver.Padding
	m.clients++
	m.done.Go(func() {
		defer c.Close()
		m.runClient(m.ctx, c)
	})
}

func (m *Mix) runClient(ctx context.Context, c *Client) {
	known := map[string]*history.Op{} // what this client last saw of a key
	interval := time.Second / time.Duration(m.rate)
	for ctx.Err() == nil && !c.memberLeft() {
		begin := time.Now()
		op := m.draw(c, known)
		// Stop does not cancel requests, because that would make their outcome unknown.
		c.Do(context.WithoutCancel(ctx), op)
		remember(known, op)
		if op.Outcome == history.OK && op.Kind.Writes() && c.rng.IntN(3) == 0 {
			c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Get, Key: op.Key, AtLeast: op.Index})
		}
		// Jitter keeps the clients from running in lockstep.
		wait := interval/2 + time.Duration(c.rng.Int64N(int64(interval)))
		if c.http == nil { // the request has failed
			wait += m.driver.handshakePause()
		}
		if harness.Sleep(ctx, wait-time.Since(begin)) != nil {
			return
		}
	}
}

// draw chooses the next operation.
func (m *Mix) draw(c *Client, known map[string]*history.Op) *history.Op {
	n := c.rng.IntN(100)
	op := &history.Op{}
	for _, s := range opShares() {
		if n -= s.share; n < 0 {
			op.Kind = s.kind
			break
		}
	}
	generation := int(m.count.Add(1)) / m.opsPerKeySet
	if op.Kind == history.Post {
		op.Key = fmt.Sprintf("/queue%d/in%s", c.rng.IntN(mixQueues), m.driver.suffix)
		return op
	}
	op.Key = fmt.Sprintf("/dir%d/g%d-%d%s", c.rng.IntN(mixDirs), generation, c.rng.IntN(keysPerDir), m.driver.suffix)
	if op.Kind != history.CAS && op.Kind != history.CAD {
		return op
	}
	before := known[op.Key]
	if before == nil {
		op.Kind = history.QuorumGet // a compare needs a value to compare with
		return op
	}
	op.PrevValue = before.Value
	if c.rng.IntN(2) == 0 {
		op.ByIndex = before.Index
	}
	return op
}

// remember stores what op showed of its key, for later compares.
func remember(known map[string]*history.Op, op *history.Op) {
	switch {
	case op.Outcome != history.OK || op.Kind == history.Post:
	case op.Kind.Removes() || (!op.Kind.Writes() && !op.Found):
		delete(known, op.Key)
	default:
		known[op.Key] = op
	}
}
