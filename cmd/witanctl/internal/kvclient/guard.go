package kvclient

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

// RacedError says that a guarded batch has written nothing, because something that it relies on has changed.
type RacedError struct {
	error
	Guard int // the position in ApplyOptions.Guards of the one that was used
}

func (e *RacedError) Unwrap() error { return e.error }

// errNoGuard says that the server cannot check a guard, because it is too old or for lack of a permission.
var errNoGuard = errors.New("the guard cannot be checked")

// Guard is what a batch relies on, besides the nodes that it changes.
type Guard struct {
	Keys     []treefile.Node // each still has its Index
	Prefixes []Prefix
}

// Prefix is the state of the keys that begin with Text, apart from contenders. In v2, Text ends with a slash.
//
// v2 notices any change of these keys. v3 cannot count them, so it misses a removal unless Guard.Keys has that key.
type Prefix struct {
	Text  string
	Index uint64 // the highest among the keys
	Keys  uint64
	Locks []string // v3: sorted prefixes below Text that are not guarded, because they hold only contenders
}

// applyWhole makes all changes in one batch, under the first guard that the server can check. It returns ErrTooLarge
// if they need several batches.
func applyWhole(ctx context.Context, s Client, changes iter.Seq[undo.Step], guards []Guard) (done int, _ error) {
	limits := s.limits()
	var batch []undo.Step
	written := 0
	for c := range changes {
		batch = append(batch, c)
		if !c.Implied {
			written++
		}
		if written > limits.Ops {
			return 0, ErrTooLarge
		}
	}
	if limits.Fit(batch) < len(batch) {
		return 0, ErrTooLarge
	}
	for i, guard := range guards {
		switch _, err := s.send(ctx, batch, guard); {
		case err == nil:
			return len(batch), nil
		case errors.Is(err, ErrChanged):
			return 0, &RacedError{err, i}
		case errors.Is(err, errNoGuard), errors.Is(err, ErrTooLarge), errors.Is(err, ErrSeveralGroups):
		default:
			return 0, err
		}
	}
	return 0, ErrTooLarge
}

func (g Guard) isEmpty() bool { return len(g.Keys)+len(g.Prefixes) == 0 }

// ops returns the guard as the first operations of a batch of v2.
func (g Guard) ops() []client.Op {
	var ops []client.Op
	for _, p := range g.Prefixes {
		ops = append(ops, client.Op{Op: client.OpCheckDir, Key: treefile.Clean(p.Text), PrevIndex: p.Index, Keys: p.Keys})
	}
	for _, n := range g.Keys {
		ops = append(ops, client.Op{Op: client.OpCheck, Key: n.Key, PrevIndex: n.Index})
	}
	return ops
}

// sendGuarded is send for a guard that is not empty, and the operations of the changes.
func (s v2) sendGuarded(ctx context.Context, guard Guard, changes []client.Op) (undo.Span, error) {
	guards := guard.ops()
	ops := slices.Concat(guards, changes)
	if uncounted := min(len(guard.Prefixes), 1); len(ops)-uncounted > undo.MaxBatchOps {
		return undo.Span{}, ErrTooLarge
	}
	r, err := s.client.Batch(ctx, ops...)
	if err == nil {
		return spanOf(r), nil
	}
	err = explainBatch(err, ops)
	response, responded := errors.AsType[*client.Error](err)
	atGuard := responded && response.Op != nil && *response.Op < len(guards)
	if errors.Is(err, client.ErrNeedsWitan) || (atGuard && !errors.Is(err, ErrChanged)) {
		return undo.Span{}, errNoGuard
	}
	return undo.Span{}, err
}

// conditions returns the guard as those of a transaction of v3.
func (g Guard) conditions() []clientv3.Cmp {
	var conditions []clientv3.Cmp
	for _, n := range g.Keys {
		conditions = append(conditions, hasRevision(n.Key, revisionOf(n.Index)))
	}
	for _, p := range g.Prefixes {
		for _, part := range p.ranges() {
			key, end := part.Request()
			older := clientv3.Compare(clientv3.ModRevision(string(key)), "<", revisionOf(p.Index)+1)
			conditions = append(conditions, older.WithRange(string(end)))
		}
	}
	return conditions
}

// ranges returns the keys of the prefix around its locks.
func (p Prefix) ranges() []keyrange.Range {
	var ranges []keyrange.Range
	rest := keyrange.Prefix(p.Text)
	for _, lock := range p.Locks {
		skipped := keyrange.Prefix(lock)
		if skipped.Start > rest.Start {
			ranges = append(ranges, keyrange.Range{Start: rest.Start, End: skipped.Start})
		}
		rest.Start = max(rest.Start, skipped.End)
	}
	return append(ranges, rest)
}

// sendGuarded is sendOnce for a guard that is not empty, and the transaction of the changes.
func (s *v3) sendGuarded(ctx context.Context, guard Guard, conditions []clientv3.Cmp, ops []clientv3.Op) (revision int64, _ error) {
	conditions = append(conditions, guard.conditions()...)
	if len(conditions) > MaxTxnOps {
		return 0, errNoGuard
	}
	switch revision, err := s.txn(ctx, conditions, ops...); {
	case IsTooLarge(err), IsDenied(err):
		return 0, errNoGuard
	case err != nil, revision != 0:
		return revision, err
	}
	return 0, fmt.Errorf("a key %w", ErrChanged)
}
