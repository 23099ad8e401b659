package v2api

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/undoapi"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

const (
	unlimitedSteps = math.MaxInt
	// maxReplacedBytes stays below the 16 MiB that a batch may touch, for which an old value counts more than once.
	maxReplacedBytes = 4 << 20
)

// appendOps appends the operations of a step. A directory is removed only if it is empty, so a key that was added to
// it meanwhile fails the batch.
func appendOps(ops []store.Command, s undo.Step) []store.Command {
	key := store.ParseKey(s.Key())
	switch {
	case s.Implied:
		return ops
	case s.Old == nil:
		if s.Requires != "" {
			ops = append(ops, store.Command{Op: store.OpCheck, Key: store.ParseKey(s.Requires)})
		}
		return append(ops, store.Command{Op: store.OpCreate, Key: key, Value: s.New.Value, Dir: s.New.Dir})
	case s.Old.Dir:
		ops = append(ops, store.Command{Op: store.OpCheck, Key: key, PrevIndex: s.Old.Index})
		if s.New == nil {
			return append(ops, store.Command{Op: store.OpDelete, Key: key, Dir: true})
		}
		return append(ops, store.Command{Op: store.OpUpdate, Key: key, Dir: true})
	case s.New == nil:
		return append(ops, store.Command{Op: store.OpCompareAndDelete, Key: key, PrevIndex: s.Old.Index})
	}
	return append(ops, store.Command{Op: store.OpCompareAndSwap, Key: key, Value: s.New.Value, PrevIndex: s.Old.Index})
}

// Check implements undoapi.Keyspace.
func (k *undoKeys) Check(ctx context.Context, steps []undo.Step) error {
	var ops []store.Command
	for _, s := range steps {
		ops = appendOps(ops[:0], s)
		for i := range ops {
			if err := k.backend.checkWrite(ctx, k.grant, &ops[i], nil); err != nil {
				return err
			}
		}
		if err := k.checkLimits(ops); err != nil {
			return err
		}
	}
	return nil
}

// checkLimits names the first key that exceeds the member's limits, or whose value does.
func (s *Server) checkLimits(ops []store.Command) error {
	limits, limited := limitKeys(nil, &s.config).(*keyLimitBackend)
	for i := range ops {
		rejected := s.checkSizes(ops[i].Value, "")
		if rejected == nil && limited {
			rejected = limits.check(&ops[i])
		}
		if rejected != nil {
			rejected.Cause = ops[i].Key.String() + ": " + rejected.Cause
			return rejected
		}
	}
	return nil
}

// Fit implements undoapi.Keyspace.
func (k *undoKeys) Fit(steps []undo.Step) int {
	var scratch [2]store.Command
	var ops, bytes, replaced int
	top := store.ParseKey(steps[0].Key()).First()
	for i, s := range steps {
		ops += len(appendOps(scratch[:0], s))
		bytes += len(s.Key())
		if s.New != nil {
			bytes += len(s.New.Value)
		}
		if s.Old != nil {
			replaced += len(s.Old.Value)
		}
		key := store.ParseKey(s.Key())
		full := i == k.maxSteps || ops > store.MaxBatchOps || bytes > k.config.MaxBatchBytes || replaced > maxReplacedBytes
		if full || key.Depth() > store.MaxDepth || k.grouped && key.First() != top {
			return max(i, 1)
		}
	}
	return len(steps)
}

// Write implements undoapi.Keyspace.
func (k *undoKeys) Write(ctx context.Context, steps []undo.Step) (undo.Span, error) {
	ops := make([]store.Command, 0, len(steps))
	for _, s := range steps {
		ops = appendOps(ops, s)
	}
	if len(ops) == 0 {
		return undo.Span{}, nil
	}
	cmd := store.Command{Op: store.OpBatch, Batch: ops}
	if last := ops[len(ops)-1]; len(ops) == 1 || last.IsDeep() { // the largest values and the deepest keys fit into no batch
		cmd = last
	}
	cmd.Time = k.config.Now().UnixMilli()
	a, err := k.backend.Do(ctx, cmd, 0)
	if err != nil {
		return undo.Span{}, k.explainRejection(err, steps)
	}
	k.advance(a)
	if len(a.Batch) == 0 {
		return undo.Span{First: a.Index, Last: a.Index}, nil
	}
	return undo.Span{First: a.Batch[0].Index, Last: a.Batch[len(a.Batch)-1].Index}, nil
}

// explainRejection tells failed conditions and oversized batches from other errors.
func (k *undoKeys) explainRejection(err error, steps []undo.Step) error {
	if hasRaced(err) {
		return undoapi.ErrRaced
	}
	if rejected, ok := errors.AsType[*store.Error](err); ok && rejected.Code == store.CodeInvalidField { // the batch spans groups, or touches too much
		if k.config.Groups > 1 && !k.grouped {
			k.grouped = true
			return undoapi.ErrSplit
		}
		if len(steps) > 1 {
			k.maxSteps = len(steps) / 2
			return undoapi.ErrSplit
		}
	}
	return err
}

// hasRaced reports whether the operations of appendOps have failed because a key was changed after it was read.
func hasRaced(err error) bool {
	rejected, ok := errors.AsType[*store.Error](err)
	return ok && slices.Contains([]store.Code{
		store.CodeKeyNotFound, store.CodeCompareFailed, store.CodeNodeExist, store.CodeNotFile, store.CodeNotDir, store.CodeDirNotEmpty,
	}, rejected.Code)
}
