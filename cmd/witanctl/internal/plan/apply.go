package plan

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// The limits of a batch. That for bytes is the server's default; a lower one is
// found by trying.
const (
	maxBatchOps   = 1000
	maxBatchBytes = 1 << 20
	maxBatchDepth = 128 // parts of a key
)

// ErrTooLarge says that changes do not fit into one batch.
var ErrTooLarge = errors.New("too large for one atomic batch")

// ErrSeveralGroups says that changes cannot be in one batch because of their keys.
var ErrSeveralGroups = errors.New("the keys are in different groups")

// Apply makes the changes in order, in as few batches as it can. It calls
// progress after each batch, and returns how many changes are known to be made.
func Apply(ctx context.Context, c *client.Client, changes []Change, progress func(done int)) (done int, err error) {
	limit, grouped := len(changes), false
	for done < len(changes) {
		batch := nextBatch(changes[done:min(done+limit, len(changes))], grouped)
		switch err := ApplyAtomically(ctx, c, batch); {
		case errors.Is(err, ErrSeveralGroups) && !grouped:
			grouped = true
		case errors.Is(err, ErrTooLarge) && len(batch) > 1:
			limit = len(batch) / 2
		case err != nil:
			return done, err
		default:
			done += len(batch)
			limit = min(limit+limit/4+1, len(changes))
			progress(done)
		}
	}
	return done, nil
}

// nextBatch returns the first changes that probably fit into a batch, and at
// least one. If grouped, they are below one top-level directory.
func nextBatch(changes []Change, grouped bool) []Change {
	ops, bytes := 0, 0
	for i, c := range changes {
		if c.isDeep() {
			return changes[:max(i, 1)]
		}
		for _, op := range c.ops() {
			ops, bytes = ops+1, bytes+len(op.Key)+len(op.Value)
		}
		if i > 0 && (ops > maxBatchOps || bytes > maxBatchBytes || grouped && topLevel(c) != topLevel(changes[0])) {
			return changes[:i]
		}
	}
	return changes
}

func topLevel(c Change) string {
	name, _, _ := strings.Cut(c.Key()[1:], "/")
	return name
}

// ApplyAtomically makes all changes or none.
func ApplyAtomically(ctx context.Context, c *client.Client, changes []Change) error {
	if len(changes) == 1 && (changes[0].isDeep() || changes[0].New != nil && !changes[0].New.Dir) {
		return explain(applyAlone(ctx, c, changes[0]), changes[0].Key())
	}
	var ops []client.Op
	for _, change := range changes {
		if ops = append(ops, change.ops()...); len(ops) > maxBatchOps {
			return ErrTooLarge
		}
	}
	_, err := c.Batch(ctx, ops...)
	answer, answered := errors.AsType[*client.Error](err)
	switch {
	case !answered:
		return err
	case answer.Code == client.ErrInvalidField && slices.ContainsFunc(changes, func(c Change) bool { return topLevel(c) != topLevel(changes[0]) }):
		// This error code has other causes too, which recur when the batch is split.
		return ErrSeveralGroups
	case answer.Op != nil && *answer.Op < len(ops):
		return explain(err, ops[*answer.Op].Key)
	case answer.Status == http.StatusRequestEntityTooLarge || answer.Code == client.ErrInvalidForm:
		return ErrTooLarge
	}
	return err
}

// isDeep reports whether the key has too many parts for a batch. The server writes such a key if
// its directory exists, and a plan creates parents first.
func (c Change) isDeep() bool { return strings.Count(c.Key(), "/") > maxBatchDepth }

// applyAlone makes one change without a batch, into which the largest values and the deepest keys
// do not fit. Outside a batch a directory cannot be compared by its index.
func applyAlone(ctx context.Context, c *client.Client, change Change) error {
	var prevIndex uint64
	if change.Old != nil && !change.Old.Dir {
		prevIndex = change.Old.Index
	}
	if change.New == nil {
		_, err := c.Delete(ctx, change.Key(), &client.DeleteOptions{Dir: change.Old.Dir, PrevIndex: prevIndex})
		return err
	}
	_, err := c.Set(ctx, change.Key(), change.New.Value, &client.SetOptions{
		TTL: time.Duration(change.New.TTL) * time.Second, Dir: change.New.Dir, PrevExist: new(change.Old != nil), PrevIndex: prevIndex,
	})
	return err
}

// explain names the key in an error, and says what a failed condition means.
func explain(err error, key string) error {
	if err == nil {
		return nil
	}
	for _, code := range []client.Code{client.ErrCompareFailed, client.ErrKeyExists, client.ErrKeyNotFound, client.ErrDirNotEmpty} {
		if errors.Is(err, code) {
			return fmt.Errorf("%s was changed meanwhile: %w", key, err)
		}
	}
	return fmt.Errorf("%s: %w", key, err)
}
