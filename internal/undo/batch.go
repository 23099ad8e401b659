package undo

import (
	"math"
	"strings"
)

// This file turns steps into conditional batches, for members and for witanctl.

// The limits of a batch in v2.
const (
	// MaxDepth is how many parts a key in a batch may have. The store creates missing parents only up to this depth.
	MaxDepth = 128
	// MaxBatchOps is how many operations a batch may have.
	MaxBatchOps = 1000
	// maxReplacedBytes stays below the 16 MiB that a batch may touch, for which an old value counts more than once.
	maxReplacedBytes = 4 << 20
)

// The size of a transaction in v3.
const (
	// maxTxnBytes is below the default limit of a request.
	maxTxnBytes = 1 << 20
	// TxnStepBytes is more than a compare and a put need, apart from keys and value.
	TxnStepBytes = 64
)

// OpKind is the name of an operation in a batch of the v2 API.
type OpKind string

// The operations that steps need.
const (
	OpCheck            OpKind = "check" // without a PrevIndex, it checks only that the node exists
	OpCreate           OpKind = "create"
	OpUpdate           OpKind = "update"
	OpCompareAndSwap   OpKind = "compareAndSwap"
	OpDelete           OpKind = "delete"
	OpCompareAndDelete OpKind = "compareAndDelete"
)

// Op is one operation of a batch in v2.
type Op struct {
	Kind       OpKind
	Key, Value string
	Dir        bool
	TTL        int64
	PrevIndex  uint64
}

// Ops returns the step as operations of v2. A directory is removed only if it is empty, so a key that was added to it
// meanwhile fails the batch.
func (s Step) Ops() []Op {
	key := s.Key()
	if s.Implied {
		return nil
	}
	if s.Old == nil {
		create := Op{Kind: OpCreate, Key: key, Value: s.New.Value, Dir: s.New.Dir, TTL: s.New.TTL}
		if s.Requires != "" {
			return []Op{{Kind: OpCheck, Key: s.Requires}, create}
		}
		return []Op{create}
	}
	check := Op{Kind: OpCheck, Key: key, PrevIndex: s.Old.Index} // the writes of a directory take no index
	switch {
	case s.Old.Dir && s.New == nil:
		return []Op{check, {Kind: OpDelete, Key: key, Dir: true}}
	case s.Old.Dir:
		return []Op{check, {Kind: OpUpdate, Key: key, Dir: true, TTL: s.New.TTL}}
	case s.New == nil:
		return []Op{{Kind: OpCompareAndDelete, Key: key, PrevIndex: s.Old.Index}}
	}
	return []Op{{Kind: OpCompareAndSwap, Key: key, Value: s.New.Value, TTL: s.New.TTL, PrevIndex: s.Old.Index}}
}

// IsDeep reports whether the key has too many parts for a batch of v2. A plain write takes such a key if its directory
// exists, and plans create parents first.
func (s Step) IsDeep() bool { return strings.Count(s.Key(), "/") > MaxDepth }

// ModRevision returns the revision that the key must have in v3, which is 0 for one that does not exist.
func (s Step) ModRevision() int64 {
	if s.Old == nil {
		return 0
	}
	return int64(s.Old.Index)
}

// Limits say where a batch ends.
type Limits struct {
	Steps    int
	Ops      int  // in v3, each step is one
	OneGroup bool // v2: a batch must stay below one top-level directory

	layout  Layout
	bytes   int
	opBytes int
}

// BatchLimits returns the limits of v2. Keys and values count against bytes, and so do opBytes for each operation.
func BatchLimits(bytes, opBytes int) Limits {
	return Limits{Steps: math.MaxInt, Ops: MaxBatchOps, layout: V2, bytes: bytes, opBytes: opBytes}
}

// TxnLimits returns the limits of v3.
func TxnLimits(ops int) Limits {
	return Limits{Steps: math.MaxInt, Ops: ops, layout: V3, bytes: maxTxnBytes}
}

// Fit returns how many of the first steps probably fit into one batch, and at least one if there are any. It keeps the
// two steps of one key together, unless the batch would have only the first.
func (l Limits) Fit(steps []Step) int {
	n := l.count(steps)
	if 1 < n && n < len(steps) && steps[n-1].Key() == steps[n].Key() {
		return n - 1
	}
	return n
}

func (l Limits) count(steps []Step) int {
	var size batchSize
	for i, s := range steps {
		l.add(&size, s)
		full := i == l.Steps || size.ops > l.Ops || size.bytes > l.bytes || size.replaced > maxReplacedBytes
		alone := l.layout == V2 && s.IsDeep()
		otherGroup := l.OneGroup && topLevel(s) != topLevel(steps[0])
		if full || alone || otherGroup {
			return max(i, 1)
		}
	}
	return len(steps)
}

// batchSize is what the steps of a batch count against its limits.
type batchSize struct{ ops, bytes, replaced int }

func (l Limits) add(size *batchSize, s Step) {
	if l.layout == V3 {
		size.ops++
		size.bytes += TxnStepBytes + 2*len(s.Key())
		if s.New != nil {
			size.bytes += len(s.New.Value)
		}
		return
	}
	for _, op := range s.Ops() {
		size.ops++
		size.bytes += l.opBytes + len(op.Key) + len(op.Value)
	}
	if s.Old != nil {
		size.replaced += len(s.Old.Value)
	}
}

func topLevel(s Step) string {
	name, _, _ := strings.Cut(s.Key()[1:], "/")
	return name
}
