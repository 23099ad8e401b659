package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// V3Options adjust the checks of the v3 workload. They must be set before it starts.
type V3Options struct {
	Drift   float64       // by which the members' monotonic clocks may run fast
	MaxLate time.Duration // after which a lease must have ended while writes succeed; 0 means harness.HealTimeout
}

// The prefixes of the v3 workload's keys.
const (
	v3Keys    = "kv/"
	v3Leased  = "lease/"
	v3Queues  = "lock/"
	v3Guarded = "guarded/"
	v3Markers = "marker/"
	v3Revoked = "revoked/"
)

// v3Load is the workload of the v3 API: transactions, watchers, leases, locks and compactions, all at
// once. It owns the whole v3 key space, which must be new, or emptied by [Driver.Next].
type v3Load struct {
	workers // all but the watchers
	driver  *Driver
	options V3Options
	clients atomic.Int64 // so far
	drawn   atomic.Int64

	watching workers
	watchers []*v3Watcher

	mu           sync.Mutex // guards the observations below
	txns         []*history.Txn
	listings     []*history.V3Listing
	leases       []history.V3Lease
	countdown    []history.TimeLeft
	claims       map[string]string // see check.V3Log.Locks
	compactions  []history.Compaction
	shortWatches []*history.V3Watch // each from the revision of a compaction
	compacted    []int64            // every revision that a compaction was asked for, ascending
	revocations  []*history.Revocation
}

// StartV3 starts the workload of the v3 API, unless the run is without it. Each of its main clients
// performs rate operations per second. It runs until StopV3 or CheckV3.
func (d *Driver) StartV3(ctx context.Context, rate int) {
	if !d.Config.V3 {
		return
	}
	l := &v3Load{driver: d, options: d.V3, claims: map[string]string{}}
	d.v3 = l
	l.startWatchers(ctx, "", "", v3Keys, v3Leased) // the first gives the log
	ctx, l.cancel = context.WithCancel(ctx)
	d.Defer(l.Stop)
	start := func(n int, user v3User, run func(context.Context, *v3Client)) {
		for range n {
			c := l.newClient(user)
			l.done.Go(func() {
				defer c.close()
				run(ctx, c)
			})
		}
	}
	start(d.Config.Members+2, v3Worker, func(ctx context.Context, c *v3Client) { l.runTxns(ctx, c, rate) })
	start(leaseKeepers, v3Worker, l.runKeeper)
	start(1, v3Worker, l.runCountdown)
	start(v3Lockers, v3Worker, l.runLocker)
	start(1, v3Root, l.runCompactor)
	if d.tokens != nil {
		start(1, v3Root, l.runRevoker)
		start(1, v3Root, l.runSnapshots)
	}
}

// observe calls record under the lock of the observations.
func (l *v3Load) observe(record func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	record()
}

// v3Client talks to one member at a time, and moves to the next when a call fails. It is not safe for
// concurrent use.
type v3Client struct {
	load    *v3Load
	id      int
	user    v3User
	padding int // see Driver.Padding
	rng     *rand.Rand
	timeout time.Duration // of a call
	values  int           // generated so far
	member  int
	conn    *apiclient.V3 // nil while disconnected
}

func (l *v3Load) newClient(user v3User) *v3Client {
	id := firstV3ID + int(l.clients.Add(1))
	return &v3Client{load: l, id: id, user: user, rng: l.driver.Rand(uint64(id)), timeout: DefaultTimeout, member: id % l.driver.Endpoints.Len()}
}

// call connects if need be, and calls do with the client's timeout. The end of ctx does not cancel it,
// because that would make its outcome unknown.
func (c *v3Client) call(ctx context.Context, do func(context.Context, *apiclient.V3) error) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.timeout)
	defer cancel()
	if c.conn == nil {
		c.conn, err = c.load.driver.Endpoints.DialV3(ctx, c.load.driver.Endpoints.URL(c.member), c.load.driver.tokens[c.user])
	}
	if err == nil {
		err = do(ctx, c.conn)
	}
	denied := apiclient.Denied(err) && c.user != v3Visitor
	if denied {
		c.load.driver.Report.Violatef("v3-auth", "at %v m%d denied %s, whose token and permissions are valid: %v", c.now(), c.member, c.user, err)
	}
	if denied || apiclient.V3Outcome(err) == history.Unknown {
		c.moveOn()
		time.Sleep(c.load.driver.redialPause())
	}
	return err
}

// moveOn makes the next call go to the next member.
func (c *v3Client) moveOn() {
	c.close()
	c.member = c.load.driver.Endpoints.Next(c.member)
}

func (c *v3Client) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

func (c *v3Client) now() time.Duration { return c.load.driver.Now() }

// put returns a put of a value that is unique in the run.
func (c *v3Client) put(key string, lease int64) history.KV {
	c.values++
	return history.KV{Key: key, Value: fmt.Sprintf("%d.%d", c.id, c.values) + padding(c.rng, c.padding), Lease: lease}
}

// do is record, and reports whether t was acknowledged.
func (c *v3Client) do(ctx context.Context, t *history.Txn) bool { return c.record(ctx, t) == nil }

// record performs t and records it, unless there was no connection.
func (c *v3Client) record(ctx context.Context, t *history.Txn) error {
	return c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error {
		t.Client, t.Member, t.Call = c.id, c.member, c.now()
		err := c.send(ctx, conn, t)
		if t.Return, t.Outcome = c.now(), apiclient.V3Outcome(err); err != nil {
			t.Err = err.Error()
		}
		if t.Outcome == history.Unknown {
			t.Return = history.Never
		}
		c.load.observe(func() { c.load.txns = append(c.load.txns, t) })
		return err
	})
}

// mark writes a marker until a member acknowledges it, and returns its revision. It fails after
// harness.HealTimeout.
func (l *v3Load) mark(ctx context.Context) (int64, error) {
	c := l.newClient(v3Worker)
	defer c.close()
	limit := l.driver.Allow(harness.HealTimeout)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		t := &history.Txn{Puts: []history.KV{c.put(fmt.Sprint(v3Markers, c.id), 0)}}
		if c.do(ctx, t) {
			return t.Revision, nil
		}
		if harness.Sleep(ctx, l.driver.redialPause()) != nil {
			return 0, fmt.Errorf("no v3 write was taken within %v: %s", limit, t.Err)
		}
	}
}
