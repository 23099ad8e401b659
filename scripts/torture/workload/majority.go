package workload

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	visitPause   = 500 * time.Millisecond
	visitTimeout = 2 * time.Second // of each request

	largeValue = 512 << 10
	largePause = 60 * time.Millisecond // about 8 MB a second
	// keptValues are the history that the clients need. They are far below the sixteenth of a disk that
	// cluster/DETAILS.md promises.
	keptValues = 4
	largeKey   = "large"
	visitsKey  = "visits/"
)

// Majority checks that the healthy members serve and keep their history, whatever the others suffer. It must be
// the only client that compacts. Its methods belong to the goroutine of the scenario.
type Majority struct {
	driver *Driver
	kept   []version // of largeKey, oldest first; the client has compacted none of them

	mu     sync.Mutex
	visits int
	v2, v3 []string // the keys whose writes any member has acknowledged
}

type version struct {
	revision int64
	sum      uint32
}

// NewMajority writes so many bytes of keys, which a snapshot has to carry, and a history.
func (d *Driver) NewMajority(ctx context.Context, bytes int64) (*Majority, error) {
	m := &Majority{driver: d}
	c := m.newVisitor(0)
	defer c.close()
	for i := range bytes / largeValue {
		if _, err := c.putLarge(ctx, fmt.Sprint("ballast/", i)); err != nil {
			return nil, err
		}
	}
	m.Overwrite(ctx, 0, keptValues*largeValue)
	return m, nil
}

// visitor is a client of both APIs that stays with one member.
type visitor struct {
	*Majority
	tree *apiclient.Client
	conn *apiclient.V3 // nil while disconnected
}

func (m *Majority) newVisitor(member int) *visitor {
	return &visitor{Majority: m, tree: m.driver.Endpoints.NewClient(m.driver.Endpoints.URL(member), visitTimeout)}
}

func (c *visitor) close() {
	if c.tree.Close(); c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// call runs do, which may use c.conn.
func (c *visitor) call(ctx context.Context, do func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()
	if c.conn == nil {
		if c.conn, err = c.driver.Endpoints.DialV3(ctx, c.tree.Base, c.driver.tokens[v3Root]); err != nil {
			return err
		}
	}
	if err = do(ctx); err != nil {
		c.close()
	}
	return err
}

// insist repeats a call for as long as an election may take.
func (c *visitor) insist(ctx context.Context, do func(context.Context) error) error {
	return c.driver.Retry(ctx, harness.HealTimeout, func(context.Context) error { return c.call(ctx, do) })
}

func (c *visitor) putLarge(ctx context.Context, key string) (version, error) {
	value := make([]byte, largeValue)
	_, _ = rand.Read(value) // it never fails
	v := version{sum: crc32.ChecksumIEEE(value)}
	err := c.insist(ctx, func(ctx context.Context) error {
		r, err := c.conn.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: value})
		v.revision = r.GetHeader().GetRevision()
		return err
	})
	return v, err
}

// write makes a new key in a group. That of the v3 API is numbered after the key groups.
func (c *visitor) write(ctx context.Context, group int) error {
	c.mu.Lock()
	c.visits++
	key, acknowledged := fmt.Sprint(visitsKey, c.visits), &c.v3
	c.mu.Unlock()
	if group < c.driver.Config.Groups {
		key, acknowledged = GroupDir(group)+"/"+key, &c.v2
		if err := c.request(ctx, apiclient.Request{Method: http.MethodPut, Key: key}); err != nil {
			return err
		}
	} else if err := c.call(ctx, func(ctx context.Context) error {
		_, err := c.conn.Put(ctx, &pb.PutRequest{Key: []byte(key)})
		return err
	}); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	*acknowledged = append(*acknowledged, key)
	return nil
}

// read is a linearizable read in a group.
func (c *visitor) read(ctx context.Context, group int) error {
	if group < c.driver.Config.Groups {
		return c.request(ctx, apiclient.Request{Method: http.MethodGet, Key: GroupDir(group), Form: url.Values{"quorum": {"true"}}})
	}
	return c.call(ctx, func(ctx context.Context) error {
		_, err := c.conn.Range(ctx, &pb.RangeRequest{Key: []byte(visitsKey)})
		return err
	})
}

func (c *visitor) request(ctx context.Context, r apiclient.Request) error {
	a, err := c.tree.Do(ctx, r)
	if err == nil && apiclient.Outcome(a, nil) != history.OK {
		return fmt.Errorf("%s: status %d: %s", r.Method, a.Status, a.Message)
	}
	return err
}

// inEachGroup starts a visitor of a member for each group.
func (m *Majority) inEachGroup(done *sync.WaitGroup, member int, visit func(c *visitor, member, group int)) {
	for group := range m.driver.Config.StoreGroups() {
		done.Go(func() {
			c := m.newVisitor(member)
			defer c.close()
			visit(c, member, group)
		})
	}
}

// Visit writes and reads in every group through every member, until stop is called. A healthy member may fail
// at that only for harness.HealTimeout on end, and so may any member at writes while it reports ready. Of the
// two ends of a broken link, one must be ready after that time.
func (m *Majority) Visit(ctx context.Context, healthy []int, ends ...int) (stop func()) {
	d, w := m.driver, new(workers)
	ctx, w.cancel = context.WithCancel(ctx)
	visit := func(c *visitor, member, group int) {
		for served, honest := d.Now(), d.Now(); harness.Sleep(ctx, visitPause) == nil; {
			err := c.write(ctx, group)
			if err == nil || !c.tree.Healthy(ctx) {
				honest = d.Now()
			}
			if err == nil {
				err = c.read(ctx, group)
			}
			switch {
			case ctx.Err() != nil:
			case d.Now()-honest > harness.HealTimeout:
				d.Report.Violatef("majority-ready", "m%d reports ready, and has taken no write in group %d from %v to %v: %v", member, group, honest, d.Now(), err)
				return
			case !slices.Contains(healthy, member):
			case err == nil:
				served = d.Now()
				d.Report.Count("visits of healthy members", 1)
			case d.Now()-served > harness.HealTimeout:
				d.Report.Violatef("majority-serves", "m%d is healthy, and has not served group %d from %v to %v: %v", member, group, served, d.Now(), err)
				return
			}
		}
	}
	for member := range d.Config.Members {
		m.inEachGroup(&w.done, member, visit)
	}
	if len(ends) > 0 {
		w.done.Go(func() { m.watchEnds(ctx, ends[0], ends[1]) })
	}
	return w.Stop
}

// watchEnds requires that one of two members is ready, until ctx ends.
func (m *Majority) watchEnds(ctx context.Context, a, b int) {
	d, first, second := m.driver, m.newVisitor(a), m.newVisitor(b)
	defer first.close()
	defer second.close()
	for ready := d.Now(); harness.Sleep(ctx, visitPause) == nil; {
		asked := d.Now()
		if first.tree.Healthy(ctx) || second.tree.Healthy(ctx) {
			ready = d.Now()
		} else if ctx.Err() == nil && asked-ready > harness.HealTimeout {
			d.Report.Violatef("majority-serves", "one broken link has kept both m%d and m%d unready from %v to %v", a, b, ready, d.Now())
			return
		}
	}
}

// CheckUnsaved writes in every group through a member, while no quorum can sync. None may succeed.
func (m *Majority) CheckUnsaved(ctx context.Context, member int) {
	var done sync.WaitGroup
	m.inEachGroup(&done, member, func(c *visitor, member, group int) {
		if m.driver.Report.Count("writes that no quorum could sync", 1); c.write(ctx, group) == nil {
			m.driver.Report.Violatef("majority-saves", "at %v m%d acknowledged a write in group %d that no quorum has synced", m.driver.Now(), member, group)
		}
	})
	done.Wait()
}

// Overwrite writes so many bytes to one key through a healthy member, and compacts all but the last values. So the
// data does not grow, and whatever fills a disk is the members' own.
func (m *Majority) Overwrite(ctx context.Context, member int, bytes int64) {
	c := m.newVisitor(member)
	defer c.close()
	for i := range bytes / largeValue {
		if m.driver.Report.Violated() { // a member that halts on a full disk would never let a simulation end
			return
		}
		next := time.After(largePause)
		v, err := c.putLarge(ctx, largeKey)
		if err == nil {
			m.kept = append(m.kept, v)
			err = c.compact(ctx)
		}
		if err != nil {
			m.driver.Report.Violatef("majority-serves", "m%d is healthy, and fails at %v, after %d MiB of overwrites: %v", member, m.driver.Now(), i*largeValue>>20, err)
			return
		}
		m.driver.Report.Count("large values", 1)
		<-next
	}
}

func (c *visitor) compact(ctx context.Context) error {
	if len(c.kept) < 2*keptValues {
		return nil
	}
	c.checkHistory(ctx, c.kept[:1])
	c.kept = c.kept[len(c.kept)-keptValues:]
	return c.insist(ctx, func(ctx context.Context) error {
		if _, err := c.conn.Compact(ctx, &pb.CompactionRequest{Revision: c.kept[0].revision}); !errors.Is(err, rpctypes.ErrGRPCCompacted) {
			return err
		}
		return nil // by an earlier attempt, or else checkHistory will tell
	})
}

func (c *visitor) checkHistory(ctx context.Context, versions []version) {
	for _, v := range versions {
		err := c.insist(ctx, func(ctx context.Context) error {
			r, err := c.conn.Range(ctx, &pb.RangeRequest{Key: []byte(largeKey), Revision: v.revision})
			if errors.Is(err, rpctypes.ErrGRPCCompacted) || err == nil && (len(r.Kvs) != 1 || crc32.ChecksumIEEE(r.Kvs[0].Value) != v.sum) {
				c.driver.Report.Violatef("majority-history", "at %v %s has lost revision %d, which no client has compacted: %v", c.driver.Now(), c.tree.Base, v.revision, err)
				return nil
			}
			return err
		})
		if c.driver.Report.Count("old revisions read", 1); err != nil {
			c.driver.Report.Violatef("majority-serves", "at %v %s does not serve revision %d: %v", c.driver.Now(), c.tree.Base, v.revision, err)
		}
	}
}

// CheckKept requires that a healthy member has the history and every acknowledged write. Visit must have stopped.
func (m *Majority) CheckKept(ctx context.Context, member int) {
	c, report := m.newVisitor(member), m.driver.Report
	defer c.close()
	c.checkHistory(ctx, m.kept)
	has := map[string]bool{}
	err := c.insist(ctx, func(ctx context.Context) error {
		flat, err := c.conn.List(ctx, visitsKey, 0)
		if err != nil {
			return err
		}
		tree, err := c.tree.List(ctx, "/", true)
		if err != nil {
			return err
		}
		for _, kv := range flat.KVs {
			has[kv.Key] = true
		}
		for key := range tree.Nodes {
			has[key] = true
		}
		return nil
	})
	if err != nil {
		report.Violatef("majority-serves", "at %v m%d is healthy, and lists no keys: %v", m.driver.Now(), member, err)
		return
	}
	for _, key := range slices.Concat(m.v2, m.v3) {
		if report.Count("keys compared with acknowledgements", 1); !has[key] {
			report.Violatef("majority-durable", "at %v m%d lacks the acknowledged key %s", m.driver.Now(), member, key)
		}
	}
}
