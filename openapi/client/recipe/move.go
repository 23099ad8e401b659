package recipe

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/openapi/client"
)

// move renames a key in one batch, if the key is unchanged, the new name is free and the checks hold.
// A value that is too large for a batch is copied first: a failure then leaves it in both places.
func move(ctx context.Context, c *client.Client, from *client.Node, to string, checks ...client.Op) error {
	batch := func(ops ...client.Op) error {
		unknown := false
		_, err := retry(ctx, func() (*client.Events, error) {
			events, err := c.Batch(ctx, ops...)
			unknown = unknown || errors.Is(err, client.ErrOutcomeUnknown)
			return events, err
		})
		if e, ok := errors.AsType[*client.Error](err); ok && unknown && isGone(e) && e.Op != nil && *e.Op == len(checks) {
			return nil // the attempt whose response was lost has removed the key
		}
		return err
	}
	remove := slices.Concat(checks, []client.Op{{Op: client.OpCompareAndDelete, Key: from.Key, PrevIndex: from.ModifiedIndex}})
	err := batch(append(remove, client.Op{Op: client.OpCreate, Key: to, Value: from.Value})...)
	if e, ok := errors.AsType[*client.Error](err); !ok || e.Status != http.StatusRequestEntityTooLarge {
		return err
	}
	if err := copyOnce(ctx, c, to, from.Value); err != nil {
		return err
	}
	return batch(remove...)
}

// copyOnce creates a key, unless an earlier attempt has created it with the same value.
func copyOnce(ctx context.Context, c *client.Client, key, value string) error {
	_, err := retry(ctx, func() (*client.Response, error) {
		return c.Set(ctx, key, value, &client.SetOptions{PrevExist: new(false)})
	})
	if errors.Is(err, client.ErrKeyExists) {
		if r, err := c.Get(ctx, key, &client.GetOptions{Quorum: true, Base64: true}); err == nil && r.Node.Value == value {
			return nil
		}
	}
	return err
}
