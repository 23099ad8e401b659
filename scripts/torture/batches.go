package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/api"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Batches use few keys, so that they collide, and directories of their own.
const (
	batchClients = 4
	batchDirs    = 2
	batchKeys    = 6
)

// batchLoad is the part of a load that sends batches.
type batchLoad struct {
	t *trial

	mu      sync.Mutex
	batches []*history.Batch
}

// startBatches adds clients that list a directory and then change several of its
// keys, on condition that others are as listed.
func (l *load) startBatches() {
	b := &batchLoad{t: l.t}
	l.t.batches = b
	for i := range batchClients {
		a := l.t.actor(l.clients, i, false)
		l.clients++
		l.done.Go(func() {
			defer a.close()
			for ctx := context.WithoutCancel(l.ctx); l.ctx.Err() == nil; {
				listed := b.list(ctx, a, fmt.Sprintf("/dir%d/batch", a.rng.IntN(batchDirs)))
				if pause(l.ctx, between(a.rng, 0, 4*time.Second/time.Duration(l.t.opt.rate))) == nil && listed != nil {
					b.change(ctx, a, listed)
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

// list reads a directory by quorum. It returns nil if no answer came.
func (l *batchLoad) list(ctx context.Context, a *actor, dir string) *history.Batch {
	a.connect()
	b := &history.Batch{Dir: dir, Checks: map[string]string{}, Outcome: history.OK, Call: a.rec.Clock.Now()}
	listing, err := a.client.List(ctx, dir, true)
	if err != nil {
		a.fallBack()
		return nil
	}
	b.Return = a.rec.Clock.Now()
	for i := range batchKeys {
		b.Checks[batchKey(dir, i)] = listing.Nodes[batchKey(dir, i)].Value
	}
	l.record(b)
	return b
}

// drawBatch returns a batch and its request. The check comes after some sets,
// which have to be undone when it fails.
func drawBatch(a *actor, listed *history.Batch) (*history.Batch, api.Request) {
	b := &history.Batch{Dir: listed.Dir}
	var ops []map[string]any
	for _, i := range a.rng.Perm(batchKeys)[:2+a.rng.IntN(2)] {
		set := &history.Op{Kind: history.Set, Key: batchKey(b.Dir, i), Value: a.value(), Client: a.id, Member: a.at}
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
	return b, api.Request{Method: http.MethodPost, Batch: string(body)}
}

// change sends a batch and records it, as a whole and set by set.
func (l *batchLoad) change(ctx context.Context, a *actor, listed *history.Batch) {
	b, request := drawBatch(a, listed)
	b.Call = a.rec.Clock.Now()
	answer, err := a.client.Do(ctx, request)
	b.Return, b.Outcome = a.rec.Clock.Now(), api.Outcome(answer, err)
	b.Refused = b.Outcome == history.Fail && err == nil && answer.Status < http.StatusInternalServerError
	if b.Outcome == history.Unknown {
		b.Return = history.Never
	}
	for i, set := range b.Sets {
		set.Call, set.Return, set.Outcome, set.Conn = b.Call, b.Return, b.Outcome, a.connection()
		if i < len(answer.Events) {
			fill(set, answer.Events[i])
		}
		a.rec.Add(set)
	}
	l.record(b)
	if err != nil || answer.Status >= http.StatusInternalServerError {
		a.fallBack()
	}
}

// judge holds the batches against the log. The load has ended.
func (l *batchLoad) judge(log *check.Log) {
	rep := l.t.rep
	rep.violate(log.Batches(l.batches, l.t.opt.groups)...)
	found, conclusive := log.LinearizableBatches(l.batches, searches)
	rep.violate(found...)
	if !conclusive {
		rep.inconclusive("no linearization of the batches was found or excluded within %v", searches)
	}
	outcomes := map[history.Outcome]int{}
	for _, b := range l.batches {
		if len(b.Sets) > 0 {
			outcomes[b.Outcome]++
		}
	}
	for outcome, n := range outcomes {
		rep.checked("batches "+string(outcome), n)
	}
	if outcomes[history.OK] == 0 {
		rep.inconclusive("no batch was done")
	}
}
