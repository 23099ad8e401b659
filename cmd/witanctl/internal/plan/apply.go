package plan

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// ErrTooLarge says that changes do not fit into one batch.
var ErrTooLarge = errors.New("too large for one atomic batch")

// ErrSeveralGroups says that changes cannot be in one batch because of their keys.
var ErrSeveralGroups = errors.New("the keys are in different groups")

// ErrChanged says that a node is not as it was when the plan was made.
var ErrChanged = errors.New("was changed meanwhile")

// Apply makes the changes in order, in as few batches as it can. It calls progress after each
// batch, and returns how many changes are known to be made. If they need several batches, it first
// checks that the server's limits and the user's roles allow all of them.
func Apply(ctx context.Context, c *client.Client, changes iter.Seq[Change], progress func(done int)) (done int, err error) {
	checked := false
	err = inBatches(changes, maxBatchOps, func(batch []Change, last bool) error {
		if !checked && !last {
			if err := check(ctx, c, changes); err != nil {
				return err
			}
			checked = true
		}
		if err := send(ctx, c, batch); err != nil {
			return err
		}
		done += len(batch)
		progress(done)
		return nil
	})
	return done, err
}

// ApplyAtomically makes all changes or none.
func ApplyAtomically(ctx context.Context, c *client.Client, changes iter.Seq[Change]) error {
	var batch []Change
	ops := 0
	for change := range changes {
		if batch, ops = append(batch, change), ops+len(change.ops()); ops > maxBatchOps {
			return ErrTooLarge
		}
	}
	return send(ctx, c, batch)
}

// send makes changes with one request.
func send(ctx context.Context, c *client.Client, changes []Change) error {
	var ops []client.Op
	for _, change := range changes {
		if len(changes) > 1 && change.isDeep() {
			return ErrTooLarge
		}
		ops = append(ops, change.ops()...)
	}
	switch {
	case len(ops) == 0:
		return nil
	case len(changes) == 1 && (len(ops) == 1 || changes[0].isDeep()):
		return explain(sendAlone(ctx, c, changes[0]), changes[0].Key())
	}
	_, err := c.Batch(ctx, ops...)
	return explainBatch(err, ops)
}

// sendAlone makes one change without a batch, into which the largest values and the deepest keys
// do not fit. Outside a batch a directory cannot be compared by its index.
func sendAlone(ctx context.Context, c *client.Client, change Change) error {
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

// explainBatch tells the errors that a smaller batch avoids from those of one operation. The API
// has one code for many causes, so it goes by their texts, which are the same in every release.
func explainBatch(err error, ops []client.Op) error {
	answer, answered := errors.AsType[*client.Error](err)
	switch {
	case !answered:
		return err
	case answer.Code == client.ErrInvalidField && strings.Contains(answer.Cause, "are in different key groups"):
		return ErrSeveralGroups
	case answer.Code == client.ErrInvalidField && strings.HasPrefix(answer.Cause, "the batch touches more than"):
		return ErrTooLarge
	case answer.Op != nil && *answer.Op < len(ops):
		return explain(err, ops[*answer.Op].Key)
	case answer.Status == http.StatusRequestEntityTooLarge || answer.Code == client.ErrInvalidForm:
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
	case errors.Is(err, client.ErrCompareFailed), errors.Is(err, client.ErrKeyExists),
		errors.Is(err, client.ErrKeyNotFound), errors.Is(err, client.ErrDirNotEmpty):
		return fmt.Errorf("%s %w: %w", key, ErrChanged, err)
	}
	return fmt.Errorf("%.200s: %w", key, err)
}
