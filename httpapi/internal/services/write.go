package services

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// exactPatchTries is how often a PATCH gives way to a renewal. A renewal between its read and its write
// makes the TTL that it has read too short. But if that happens every time, the TTL is always nearly
// whole, and a drain must not wait for ever.
const exactPatchTries = 3

// write serves a PUT, PATCH or DELETE. It reads the key, and writes on the condition that the key is still
// the same. It tries again until no other write comes between.
func (c *instanceCall) write(ctx context.Context) (in service.Instance, status int, err error) {
	for try := 0; ; try++ {
		// The member's copy may lag. That is good enough for a renewal, whose condition checks it, and for
		// nothing that responds without a write or depends on the TTL.
		quorum := try > 0 || c.method != http.MethodPut
		old, err := c.read(ctx, quorum)
		if err != nil {
			return in, 0, err
		}
		if old == nil && !quorum {
			continue
		}
		cmd, status, err := c.plan(ctx, old)
		switch {
		case err != nil && !quorum:
			continue
		case err != nil:
			return in, 0, err
		case cmd == nil:
			return c.shown(old), status, nil
		}
		if old != nil {
			exact := c.method == http.MethodPatch && try < exactPatchTries
			if cmd.PrevValue = old.Value; exact || old.Value == "" || len(old.Value) > service.MaxValueBytes {
				cmd.PrevValue, cmd.PrevIndex = "", old.ModifiedIndex
			}
		}
		switch e, err := c.do(ctx, cmd); {
		case hasCode(err, store.CodeCompareFailed, store.CodeKeyNotFound, store.CodeNodeExist):
		case err != nil:
			return in, 0, err
		case e.Action.Removes():
			return c.shown(old), status, nil
		default:
			return c.shown(e.Node), status, nil
		}
	}
}

// plan returns the command for a key that has the node old or none, without its condition, and the
// status of its success. The command is nil if there is nothing to do.
func (c *instanceCall) plan(ctx context.Context, old *store.Node) (*store.Command, int, error) {
	put := c.method == http.MethodPut
	cmd := &store.Command{Op: store.OpCompareAndSwap, Key: c.key, Value: c.first, HasTTL: true, TTL: c.ttl}
	if old == nil {
		cmd.Op = store.OpCreate
		err := c.checkNotInV3(ctx)
		if err == nil && !put {
			err = c.notFound(nil)
		}
		return cmd, http.StatusCreated, err
	}
	_, skipped := c.instanceOf(old)
	switch {
	case old.Dir:
		return nil, 0, invalid(fmt.Errorf("the key %s is in the way: %w", c.key, skipped))
	case c.method == http.MethodDelete:
		return &store.Command{Op: store.OpCompareAndDelete, Key: c.key}, http.StatusOK, nil
	case skipped != nil && put:
		return cmd, http.StatusCreated, nil
	case skipped != nil:
		return nil, 0, c.notFound(skipped)
	}
	value, err := c.change.Apply(c.id, old.Value)
	switch cmd.Value = value; {
	case err != nil:
		return nil, 0, invalid(err)
	case value == old.Value && put:
		cmd.Value, cmd.Refresh = "", true
	case value == old.Value:
		cmd = nil
	case !put:
		cmd.HasTTL, cmd.TTL = old.HasTTL, ttlOf(old)
	}
	return cmd, http.StatusOK, nil
}

// checkNotInV3 rejects the write of an instance that only v3 has. A PUT would list it twice, and a 404
// would deny what the list shows.
func (c *instanceCall) checkNotInV3(ctx context.Context) error {
	if in, err := c.inV3(ctx); in == nil || err != nil {
		return err
	}
	return &reply.V2Error{Status: http.StatusConflict, Code: apierror.V2NodeExist, Index: c.index,
		Cause: fmt.Sprintf("the instance is the v3 key %s, and this route changes only keys of v2; use the v3 API", c.key)}
}

func (c *instanceCall) do(ctx context.Context, cmd *store.Command) (*store.Event, error) {
	config := &c.server.config
	if len(cmd.Value) > config.MaxValueBytes {
		return nil, apierror.Newf(apierror.TooLarge, "the value is %d bytes, more than --max-value-bytes %d allows", len(cmd.Value), config.MaxValueBytes)
	}
	now := config.Now()
	if cmd.Time = now.UnixMilli(); cmd.HasTTL {
		cmd.Expiration = now.Add(time.Duration(cmd.TTL) * time.Second).UnixNano()
	}
	a, err := config.Keys.Do(ctx, *cmd, 0)
	c.index = a.Index
	return a.Event, err
}

// shown returns the instance for a response. A key that was skipped, and is deleted now, has only its ID.
func (c *instanceCall) shown(n *store.Node) service.Instance {
	in, err := c.instanceOf(n)
	if err != nil {
		return service.Instance{ID: c.id, Tags: []string{}, Meta: map[string]string{}}
	}
	return in
}

func hasCode(err error, codes ...store.Code) bool {
	e, ok := errors.AsType[*store.Error](err)
	return ok && slices.Contains(codes, e.Code)
}
