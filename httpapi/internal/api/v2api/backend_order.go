package v2api

import (
	"context"
	"errors"
	"net/http"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// recheckInterval is the longest time for which a write relies on the check of one that it overlaps.
const recheckInterval = 100 * time.Millisecond

// orderBackend rejects a push or a publish while its queue or topic has an ID above the cluster's index (see
// internal/coord/copies.go). It reads without the caller's permissions, since a producer need not be able to read.
//
// A check takes a few reads of the member's own copy. Writes that overlap share one, so a busy queue hardly pays for
// it. The result is dropped when the last of them ends, because a copy can arrive through any member at any time.
type orderBackend struct {
	Backend

	mu     sync.Mutex // guards shared and the users of its values
	shared map[coord.Sequence]*sharedCheck
}

// sharedCheck is what the overlapping writes to one queue or topic share.
type sharedCheck struct {
	users  int
	passed atomic.Pointer[time.Time] // when the last check began that has passed
}

func keepOrder(b Backend) Backend {
	return &orderBackend{Backend: b, shared: map[coord.Sequence]*sharedCheck{}}
}

// writeContext returns the context of a request that may be a client's push.
func writeContext(r *http.Request) context.Context {
	if r.Header[coord.HeaderPush] != nil {
		return coord.WithPush(r.Context())
	}
	return r.Context()
}

// Do implements Backend.
func (b *orderBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	ops := cmd.Batch
	if cmd.Op != store.OpBatch {
		ops = []store.Command{cmd}
	}
	var checked coord.Sequence
	for i := range ops {
		s, found := sequenceOf(ctx, &ops[i])
		if !found || s == checked {
			continue
		}
		shared := b.enter(s)
		defer b.leave(s) // after the write, so that others overlap with it
		if err := b.check(ctx, s, shared); err != nil {
			return cluster.Answer{}, err
		}
		checked = s
	}
	return b.Backend.Do(ctx, cmd, seen)
}

// sequenceOf returns the queue or topic for which op takes a new ID.
func sequenceOf(ctx context.Context, op *store.Command) (_ coord.Sequence, found bool) {
	switch op.Op {
	case store.OpSet:
		return coord.SequenceOf(ctx, coord.Set, op.Key.String())
	case store.OpCreateInOrder:
		return coord.SequenceOf(ctx, coord.Append, op.Key.String())
	}
	return coord.Sequence{}, false
}

func (b *orderBackend) enter(s coord.Sequence) *sharedCheck {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shared[s] == nil {
		b.shared[s] = &sharedCheck{}
	}
	b.shared[s].users++
	return b.shared[s]
}

func (b *orderBackend) leave(s coord.Sequence) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.shared[s].users--
	if b.shared[s].users == 0 {
		delete(b.shared, s)
	}
}

func (b *orderBackend) check(ctx context.Context, s coord.Sequence, shared *sharedCheck) error {
	if passed := shared.passed.Load(); passed != nil && time.Since(*passed) < recheckInterval {
		return nil
	}
	began := time.Now()
	for _, p := range s.Probes() {
		above, err := b.probe(ctx, p, false)
		if above { // this member may lag behind the cure
			above, err = b.probe(ctx, p, true)
		}
		if err != nil {
			return err
		}
		if above {
			return reply.V2Errorf(apierror.V2InvalidField, "%.200q has IDs above this cluster's index, as after a copy from another cluster, "+
				"so new jobs or messages would be out of order: %s", s.Dir, s.Cure())
		}
	}
	shared.passed.Store(&began)
	return nil
}

// probe reports whether p finds an ID above the index.
func (b *orderBackend) probe(ctx context.Context, p coord.Probe, quorum bool) (bool, error) {
	a, err := b.Get(ctx, cluster.Read{Key: store.ParseKey(p.Dir), Quorum: quorum})
	if _, rejected := errors.AsType[*store.Error](err); rejected {
		return false, nil // there is no such directory; the write itself reports a key that is in its way
	}
	if err != nil || a.Tree == nil {
		return false, err
	}
	defer a.Tree.Close()
	after := store.ParseKey(p.Dir + "/" + p.After(a.Index))
	if _, err := a.Tree.Select(store.Selection{After: after, Progress: true}); err != nil { // Progress also reads a short page
		return false, err
	}
	for {
		e, err := a.Tree.Next()
		if e == nil {
			return false, err
		}
		if !e.Skipped {
			return p.IsAbove(path.Base(e.Node.Key.String()), a.Index), nil
		}
	}
}
