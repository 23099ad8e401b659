package v2api

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

const unlimitedSteps = math.MaxInt

var storeOps = map[undo.OpKind]store.Op{
	undo.OpCheck:            store.OpCheck,
	undo.OpCreate:           store.OpCreate,
	undo.OpUpdate:           store.OpUpdate,
	undo.OpCompareAndSwap:   store.OpCompareAndSwap,
	undo.OpDelete:           store.OpDelete,
	undo.OpCompareAndDelete: store.OpCompareAndDelete,
}

// appendOps appends the operations of a step. The steps that a member plans write no TTL.
func appendOps(ops []store.Command, s undo.Step) []store.Command {
	for _, op := range s.Ops() {
		ops = append(ops, store.Command{Op: storeOps[op.Kind], Key: store.ParseKey(op.Key), Value: op.Value, Dir: op.Dir, PrevIndex: op.PrevIndex})
	}
	return ops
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

// Limits implements undoapi.Keyspace.
func (k *undoKeys) Limits() undo.Limits {
	limits := undo.BatchLimits(k.config.MaxBatchBytes, 0)
	limits.Steps = k.maxSteps
	limits.OneGroup = k.grouped
	return limits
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
