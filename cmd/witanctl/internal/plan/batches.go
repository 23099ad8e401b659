package plan

import (
	"errors"
	"iter"
	"slices"
	"strings"
)

// The limits of a batch. That for its bytes is the server's default; a lower one is found by trying.
const (
	maxBatchOps   = 1000
	maxBatchBytes = 1 << 20
	maxBatchDepth = 128 // parts of a key
	// maxReplacedBytes stays below the 16 MiB that a batch may touch, for which an old value counts more than once.
	maxReplacedBytes = 4 << 20
	// opBytes is about what the JSON of an operation takes besides key and value.
	opBytes = 64
)

// batcher cuts changes into batches, and learns from the refused ones.
type batcher struct {
	maxOps  int
	limit   int  // changes
	grouped bool // a batch must stay below one top-level directory
}

// inBatches calls send with batches of at most maxOps operations, and again with smaller ones if
// it returns ErrTooLarge or ErrSeveralGroups.
func inBatches(changes iter.Seq[Change], maxOps int, send func(batch []Change, last bool) error) error {
	b := batcher{maxOps: maxOps, limit: maxOps}
	var pending []Change
	sendNext := func(ended bool) error {
		batch := b.next(pending)
		switch err := send(batch, ended && len(batch) == len(pending)); {
		case errors.Is(err, ErrSeveralGroups) && !b.grouped:
			b.grouped = true
		case errors.Is(err, ErrTooLarge) && len(batch) > 1:
			b.limit = len(batch) / 2
		case err != nil:
			return err
		default:
			pending, b.limit = slices.Delete(pending, 0, len(batch)), min(b.limit+b.limit/4+1, maxOps)
		}
		return nil
	}
	for change := range changes {
		for pending = append(pending, change); len(pending) > maxOps; {
			if err := sendNext(false); err != nil {
				return err
			}
		}
	}
	for len(pending) > 0 {
		if err := sendNext(true); err != nil {
			return err
		}
	}
	return nil
}

// next returns the first changes that probably fit into a batch, and at least one.
func (b *batcher) next(changes []Change) []Change {
	ops, bytes, replaced := 0, 0, 0
	for i, c := range changes {
		if c.isDeep() {
			return changes[:max(i, 1)]
		}
		for _, op := range c.ops() {
			ops, bytes = ops+1, bytes+opBytes+len(op.Key)+len(op.Value)
		}
		if c.Old != nil {
			replaced += len(c.Old.Value)
		}
		full := i == b.limit || ops > b.maxOps || bytes > maxBatchBytes || replaced > maxReplacedBytes
		if i > 0 && (full || b.grouped && topLevel(c) != topLevel(changes[0])) {
			return changes[:i]
		}
	}
	return changes
}

// isDeep reports whether the key has too many parts for a batch. The server writes such a key if
// its directory exists, and a plan creates parents first.
func (c Change) isDeep() bool { return depth(c.Key()) > maxBatchDepth }

func topLevel(c Change) string {
	name, _, _ := strings.Cut(c.Key()[1:], "/")
	return name
}
