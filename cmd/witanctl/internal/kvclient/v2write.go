package kvclient

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

// The limits of a batch.
const (
	maxBatchOps = 1000
	// MaxBatchDepth is how many parts a key in a batch of v2 may have.
	MaxBatchDepth = 128
	// maxReplacedBytes stays below the 16 MiB that a batch may touch, for which an old value counts more than once.
	maxReplacedBytes = 4 << 20
	// opBytes is about what the JSON of an operation takes besides key and value.
	opBytes = 64
)

func (v2) limits() batchLimits { return batchLimits{maxOps: maxBatchOps, fit: fitBatch} }

func fitBatch(changes []Change, maxOps int) int {
	ops, bytes, replaced := 0, 0, 0
	for i, c := range changes {
		if c.isDeep() {
			return max(i, 1)
		}
		for _, op := range c.ops() {
			ops, bytes = ops+1, bytes+opBytes+len(op.Key)+len(op.Value)
		}
		if c.Old != nil {
			replaced += len(c.Old.Value)
		}
		if i > 0 && (ops > maxOps || bytes > maxBatchBytes || replaced > maxReplacedBytes) {
			return i
		}
	}
	return len(changes)
}

// isDeep reports whether the key has too many parts for a batch. The server writes such a key if
// its directory exists, and a plan creates parents first.
func (c Change) isDeep() bool { return depth(c.Key()) > MaxBatchDepth }

func depth(key string) int { return strings.Count(key, "/") }

// ops returns the change as operations of a batch. A directory is removed only
// when it is empty, so a key that was added to it meanwhile fails the batch.
func (c Change) ops() []client.Op {
	key := c.Key()
	if c.Implied {
		return nil
	}
	if c.Old == nil {
		create := client.Op{Op: client.OpCreate, Key: key, Value: c.New.Value, Dir: c.New.Dir, TTL: c.New.TTL}
		if c.Requires != "" {
			return []client.Op{{Op: client.OpCheck, Key: c.Requires, PrevExist: new(true)}, create}
		}
		return []client.Op{create}
	}
	check := client.Op{Op: client.OpCheck, Key: key, PrevIndex: c.Old.Index}
	switch {
	case c.Old.Dir && c.New == nil:
		return []client.Op{check, {Op: client.OpDelete, Key: key, Dir: true}}
	case c.Old.Dir:
		return []client.Op{check, {Op: client.OpUpdate, Key: key, Dir: true, TTL: c.New.TTL}}
	case c.New == nil:
		return []client.Op{{Op: client.OpCompareAndDelete, Key: key, PrevIndex: c.Old.Index}}
	}
	return []client.Op{{Op: client.OpCompareAndSwap, Key: key, Value: c.New.Value, TTL: c.New.TTL, PrevIndex: c.Old.Index}}
}

func (s v2) send(ctx context.Context, changes []Change, guard Guard) (undo.Span, error) {
	var ops []client.Op
	for _, change := range changes {
		if ops = append(ops, change.ops()...); len(ops) > maxBatchOps || len(changes) > 1 && change.isDeep() {
			return undo.Span{}, ErrTooLarge
		}
	}
	switch {
	case len(ops) == 0:
		return undo.Span{}, nil
	case !guard.isEmpty() && !changes[0].isDeep():
		return s.sendGuarded(ctx, guard, ops)
	case len(changes) == 1 && (len(ops) == 1 || changes[0].isDeep()):
		r, err := sendAlone(ctx, s.client, changes[0])
		if err != nil {
			return undo.Span{}, explain(err, changes[0].Key())
		}
		return undo.Span{First: r.Index, Last: r.Index}, nil
	}
	r, err := s.client.Batch(ctx, ops...)
	if err != nil {
		return undo.Span{}, explainBatch(err, ops)
	}
	return spanOf(r), nil
}

func spanOf(batch *client.Events) undo.Span {
	if len(batch.Events) == 0 {
		return undo.Span{}
	}
	return undo.Span{First: batch.Events[0].Node.ModifiedIndex, Last: batch.Index}
}

// sendAlone makes one change without a batch, into which the largest values and the deepest keys
// do not fit. Outside a batch a directory cannot be compared by its index.
func sendAlone(ctx context.Context, c *client.Client, change Change) (*client.Response, error) {
	var prevIndex uint64
	if change.Old != nil && !change.Old.Dir {
		prevIndex = change.Old.Index
	}
	if change.New == nil {
		return c.Delete(ctx, change.Key(), &client.DeleteOptions{Dir: change.Old.Dir, PrevIndex: prevIndex})
	}
	return c.Set(ctx, change.Key(), change.New.Value, &client.SetOptions{
		TTL: time.Duration(change.New.TTL) * time.Second, Dir: change.New.Dir, PrevExist: new(change.Old != nil), PrevIndex: prevIndex,
	})
}

// explainBatch tells the errors that a smaller batch avoids from those of one operation. The API
// has one code for many causes, so it goes by their texts, which are the same in every release.
func explainBatch(err error, ops []client.Op) error {
	response, responded := errors.AsType[*client.Error](err)
	switch {
	case !responded:
		return err
	case response.Code == client.ErrInvalidField && strings.Contains(response.Cause, "are in different key groups"):
		return ErrSeveralGroups
	case response.Code == client.ErrInvalidField && strings.HasPrefix(response.Cause, "the batch touches more than"):
		return ErrTooLarge
	case response.Op != nil && *response.Op < len(ops):
		return explain(err, ops[*response.Op].Key)
	case response.Status == http.StatusRequestEntityTooLarge || response.Code == client.ErrInvalidForm:
		return ErrTooLarge
	}
	return err
}

// explain names the key in an error, and says what a failed condition means.
func explain(err error, key string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, client.ErrKeyNotFound) && strings.Contains(key, "\ufffd"):
		return fmt.Errorf("%s: %w; if its name is not UTF-8, only 'witanctl rm' with the exact bytes reaches it", key, err)
	case errors.Is(err, client.ErrCompareFailed), errors.Is(err, client.ErrKeyExists), errors.Is(err, client.ErrNotFile),
		errors.Is(err, client.ErrKeyNotFound), errors.Is(err, client.ErrDirNotEmpty):
		return conflictError{fmt.Errorf("%s %w: %w", key, ErrChanged, err), key}
	}
	return fmt.Errorf("%.200s: %w", key, err)
}
