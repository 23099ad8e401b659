package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Batches have their own directories, with few keys so that they collide.
const (
	batchClients = 4
	batchDirs    = 2
	batchKeys    = 6
)

// batchLoad is the part of a Mix that sends batches.
type batchLoad struct {
	driver *Driver

	mu      sync.Mutex
	batches []*history.Batch
}

// AddBatches adds clients that list a directory and then change several of its keys in one batch,
// on the condition that one key is still as listed.
func (m *Mix) AddBatches() {
	b := &batchLoad{driver: m.driver}
	m.driver.batches = b
	for i := range batchClients {
		c := m.driver.NewClient(m.clients, i, false)
		m.clients++
		m.done.Go(func() {
			defer c.Close()
			for ctx := context.WithoutCancel(m.ctx); m.ctx.Err() == nil; {
				listed := b.list(ctx, c, fmt.Sprintf("/dir%d/batch", c.rng.IntN(batchDirs)))
				if harness.Sleep(m.ctx, harness.Between(c.rng, 0, 4*time.Second/time.Duration(m.rate))) == nil && listed != nil {
					b.change(ctx, c, listed)
				}
			}
		})
	}
}

func batchKey(dir string, i int) string { return fmt.Sprintf("%s/k%d", dir, i) }

func (l *batchLoad) record(b *history.Batch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.batches = append(l.batches, b)
}

// list reads a directory by quorum. It returns nil if the request fails.
func (l *batchLoad) list(ctx context.Context, c *Client, dir string) *history.Batch {
	c.connect()
	b := &history.Batch{Dir: dir, Checks: map[string]string{}, Outcome: history.OK, Call: c.rec.Clock.Now()}
	listing, err := c.http.List(ctx, dir, true)
	if err != nil {
		c.failOver()
		return nil
	}
	b.Return = c.rec.Clock.Now()
	for i := range batchKeys {
		b.Checks[batchKey(dir, i)] = listing.Nodes[batchKey(dir, i)].Value
	}
	l.record(b)
	return b
}

// drawBatch returns a batch and its request. The condition comes after some of the sets, so the
// server must undo them when it fails.
func drawBatch(c *Client, listed *history.Batch) (*history.Batch, apiclient.Request) {
	b := &history.Batch{Dir: listed.Dir}
	var ops []map[string]any
	for _, i := range c.rng.Perm(batchKeys)[:2+c.rng.IntN(2)] {
		set := &history.Op{Kind: history.Set, Key: batchKey(b.Dir, i), Value: c.nextValue(), Client: c.ID, Member: c.member}
		b.Sets = append(b.Sets, set)
		ops = append(ops, map[string]any{"op": "set", "key": set.Key, "value": set.Value})
	}
	last := len(ops) - 1
	key := b.Sets[last].Key
	b.Checks = map[string]string{key: listed.Checks[key]}
	condition := map[string]any{"op": "check", "key": key, "prevValue": b.Checks[key]}
	if b.Checks[key] == "" {
		condition = map[string]any{"op": "check", "key": key, "prevExist": false}
	}
	body, err := json.Marshal(map[string]any{"ops": slices.Insert(ops, last, condition)})
	if err != nil {
		panic(err) // these types always encode
	}
	return b, apiclient.Request{Method: http.MethodPost, Batch: string(body)}
}

// change sends a batch and records it, both as a whole and as single sets.
func (l *batchLoad) change(ctx context.Context, c *Client, listed *history.Batch) {
	b, request := drawBatch(c, listed)
	b.Call = c.rec.Clock.Now()
	answer, err := c.http.Do(ctx, request)
	b.Return, b.Outcome = c.rec.Clock.Now(), apiclient.Outcome(answer, err)
	b.Refused = b.Outcome == history.Fail && err == nil && answer.Status < http.StatusInternalServerError
	if b.Outcome == history.Unknown {
		b.Return = history.Never
	}
	for i, set := range b.Sets {
		set.Call, set.Return, set.Outcome, set.Conn = b.Call, b.Return, b.Outcome, c.connection()
		if i < len(answer.Events) {
			fillResult(set, answer.Events[i])
		}
		c.rec.Add(set)
	}
	l.record(b)
	if err != nil || answer.Status >= http.StatusInternalServerError {
		c.failOver()
	}
}

// check compares the batches with the event log. The Mix must have stopped.
func (l *batchLoad) check(log *check.Log) {
	rep := l.driver.Report
	rep.Violate(log.Batches(l.batches, l.driver.Config.Groups)...)
	found, conclusive := log.LinearizableBatches(l.batches, searchTimeout)
	rep.Violate(found...)
	if !conclusive {
		rep.MarkInconclusive("no linearization of the batches was found or excluded within %v", searchTimeout)
	}
	outcomes := map[history.Outcome]int{}
	for _, b := range l.batches {
		if len(b.Sets) > 0 {
			outcomes[b.Outcome]++
		}
	}
	for outcome, n := range outcomes {
		rep.Count("batches "+string(outcome), n)
	}
	if outcomes[history.OK] == 0 {
		rep.MarkInconclusive("no batch was done")
	}
}
