package kvclient

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	// maxBatchBytes is the server's default. A lower limit is found by trying.
	maxBatchBytes = 1 << 20
	// opBytes is about what the JSON of an operation takes besides key and value.
	opBytes = 64
)

func (v2) limits() undo.Limits { return undo.BatchLimits(maxBatchBytes, opBytes) }

// opsOf returns a change as operations of a batch.
func opsOf(change undo.Step) []client.Op {
	var ops []client.Op
	for _, op := range change.Ops() {
		sent := client.Op{Op: string(op.Kind), Key: op.Key, Value: op.Value, Dir: op.Dir, TTL: op.TTL, PrevIndex: op.PrevIndex}
		if op.Kind == undo.OpCheck && op.PrevIndex == 0 {
			sent.PrevExist = new(true)
		}
		ops = append(ops, sent)
	}
	return ops
}

func (s v2) send(ctx context.Context, changes []undo.Step, guard Guard) (undo.Span, error) {
	var ops []client.Op
	for _, change := range changes {
		if ops = append(ops, opsOf(change)...); len(ops) > undo.MaxBatchOps || len(changes) > 1 && change.IsDeep() {
			return undo.Span{}, ErrTooLarge
		}
	}
	switch {
	case len(ops) == 0:
		return undo.Span{}, nil
	case !guard.isEmpty() && !changes[0].IsDeep():
		return s.sendGuarded(ctx, guard, ops)
	case len(changes) == 1 && (len(ops) == 1 || changes[0].IsDeep()):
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
func sendAlone(ctx context.Context, c *client.Client, change undo.Step) (*client.Response, error) {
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
	case response.Code == client.ErrInvalidField && strings.Contains(response.Cause, apierror.PhraseSeveralGroups):
		return ErrSeveralGroups
	case response.Code == client.ErrInvalidField && strings.HasPrefix(response.Cause, apierror.PhraseBatchTooLarge):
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
