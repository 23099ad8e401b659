package v2api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// authBackend checks the caller's permissions on every call that reads or writes keys. Handlers
// have no other Backend, so the key that is checked is the key that the store gets, however the
// request spelled it.
//
// A request is allowed or rejected as a whole. Results are not filtered, so counts and cursors
// cannot reveal keys outside the grant.
type authBackend struct {
	Backend
	guard *access.Guard
}

// Get implements Backend. A value or a history requires read permission on its key, and a directory
// on everything below it.
func (b *authBackend) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	access.RecordOf(ctx).SetKey(r.Key)
	grant, err := b.guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return cluster.Answer{}, err
	}
	reads := grant.Reads(r.Key)
	if !access.MayRead(reads, r.Recursive) || r.History != nil && !reads.Node {
		return cluster.Answer{}, denied(ctx, "read", r.Key, r.Recursive)
	}
	if r.Changes != nil {
		r.Changes.WithoutKey, r.Changes.WithoutBelow = r.Changes.WithoutKey || !reads.Node, !reads.Below
		return b.getChanges(ctx, r)
	}
	a, err := b.Backend.Get(ctx, r)
	if err != nil || r.History != nil {
		return a, err
	}
	if dir := a.Event.Node.Dir; dir && !reads.Below || !dir && !reads.Node {
		closeTree(a)
		return cluster.Answer{}, denied(ctx, "read", r.Key, dir)
	}
	return a, nil
}

// getChanges lists changes. A caller who may read only the key itself is denied if that is or was a directory, because
// the list would look complete.
func (b *authBackend) getChanges(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	a, err := b.Backend.Get(ctx, r)
	if err != nil || a.Changes == nil || !r.Changes.WithoutBelow {
		return a, err
	}
	now, _ := b.Backend.Get(ctx, cluster.Read{Key: r.Key}) // the key may be gone
	closeTree(now)
	if now.Tree != nil || slices.ContainsFunc(a.Changes.Rows, func(row changelist.Row) bool { return row.Edits[0].Old != nil && row.Edits[0].Old.Dir }) {
		return cluster.Answer{}, denied(ctx, "read", r.Key, true)
	}
	return a, nil
}

// WaitIndex implements Backend. It fails at once if the read that follows would be denied.
func (b *authBackend) WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error {
	grant, err := b.guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return err
	}
	if !access.MayRead(grant.Reads(key), false) {
		return denied(ctx, "read", key, false)
	}
	return b.Backend.WaitIndex(ctx, key, index, timeout)
}

// Watch registers a watcher that ends when its caller loses the permission.
func (b *authBackend) Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error) {
	access.RecordOf(ctx).SetKey(req.Key)
	c := b.guard.CallerOf(ctx)
	grant, err := c.Grant(ctx)
	if err != nil {
		return nil, cluster.Answer{}, err
	}
	if !access.MayRead(grant.Reads(req.Key), req.Recursive) {
		return nil, cluster.Answer{}, denied(ctx, "read", req.Key, req.Recursive)
	}
	req.Guard = c
	w, a, err := b.Backend.Watch(ctx, req)
	if err == nil && c.Check(store.Scope{Key: req.Key, Recursive: req.Recursive}) == watch.Denied {
		w.Close() // revoked just now, perhaps before the hub knew the watcher
		return nil, cluster.Answer{}, denied(ctx, "read", req.Key, req.Recursive)
	}
	return w, a, err
}

// Do implements Backend. A caller who may write but not read gets no stored values back.
func (b *authBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	access.RecordOf(ctx).SetBatch(cmd.Batch)
	c := b.guard.CallerOf(ctx)
	grant, err := c.Grant(ctx)
	if err != nil {
		return cluster.Answer{}, err
	}
	if cmd.User = c.Name(); cmd.User != "" || !grant.IsRoot() {
		ctx = whileGranted(ctx, c, grant, cmd.Key, cmd.Batch)
	}
	if grant.IsRoot() {
		return b.Backend.Do(ctx, cmd, seen)
	}
	do := b.Backend.Do
	if writes := grant.Writes(cmd.Key); cmd.Op == store.OpUpdate && cmd.Refresh && writes.Node && !writes.Below {
		do = b.refreshFile
	} else if err := b.checkCommand(ctx, grant, &cmd); err != nil {
		return cluster.Answer{}, err
	}
	a, err := do(ctx, cmd, seen)
	a.Event = redact(grant, a.Event)
	a.Batch = slices.Clone(a.Batch) // the store shares it with the watchers
	for i, e := range a.Batch {
		a.Batch[i] = redact(grant, e)
	}
	return a, err
}

func (b *authBackend) doFor(ctx context.Context, key store.Key, cmd store.Command) (cluster.Answer, error) {
	c := b.guard.CallerOf(ctx)
	grant, err := c.Grant(ctx)
	if err != nil {
		return cluster.Answer{}, err
	}
	if !grant.Writes(key).Node {
		return cluster.Answer{}, denied(ctx, "write", key, false)
	}
	cmd.User = c.Name()
	if cmd.User != "" || !grant.IsRoot() {
		ctx = whileGranted(ctx, c, grant, key, nil)
	}
	a, err := b.Backend.Do(ctx, cmd, 0)
	return cluster.Answer{Index: a.Index}, err
}

// refreshFile makes an update that refreshes, and denies it on a directory. A renewal must not wait for this
// member's disk, as a look at the key would. A swap without a condition does the same, to files only.
func (b *authBackend) refreshFile(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	cmd.Op = store.OpCompareAndSwap
	a, err := b.Backend.Do(ctx, cmd, seen)
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeNotFile {
		return cluster.Answer{}, denied(ctx, "write", cmd.Key, true)
	}
	if e := a.Event; e != nil { // the store shares it
		a.Event = &store.Event{Action: store.ActionUpdate, Node: e.Node, Prev: e.Prev, Index: e.Index, Refresh: e.Refresh}
	}
	return a, err
}

// whileGranted returns a context whose write is dropped if it still waits when c loses a permission
// on its key, or on a key of its batch.
func whileGranted(ctx context.Context, c *access.Caller, before access.Grant, key store.Key, batch []store.Command) context.Context {
	return reauth.With(ctx, func() error {
		now := c.LocalGrant()
		lost := func(k store.Key) bool {
			had, has := before.Writes(k), now.Writes(k)
			return had.Node && !has.Node || had.Below && !has.Below
		}
		if len(batch) == 0 && lost(key) {
			return denied(ctx, "write", key, false)
		}
		if i := slices.IndexFunc(batch, func(op store.Command) bool { return lost(op.Key) }); i >= 0 {
			return denied(ctx, "write", batch[i].Key, false)
		}
		return nil
	})
}

// checkCommand is checkWrite for a command or for all operations of a batch.
func (b *authBackend) checkCommand(ctx context.Context, grant access.Grant, cmd *store.Command) error {
	if cmd.Op != store.OpBatch {
		return b.checkWrite(ctx, grant, cmd, nil)
	}
	for i := range cmd.Batch {
		err := b.checkWrite(ctx, grant, &cmd.Batch[i], cmd.Batch[:i])
		if rejected, ok := errors.AsType[*reply.V2Error](err); ok {
			return rejected.AtOp(i)
		}
		if rejected, ok := errors.AsType[*store.Error](err); ok {
			return rejected.AtOp(i)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkWrite returns an error unless grant allows all that cmd can do after the
// earlier operations of its batch.
func (b *authBackend) checkWrite(ctx context.Context, grant access.Grant, cmd *store.Command, earlier []store.Command) error {
	writes := grant.Writes(cmd.Key)
	allowed, action, below := writes.Node, "write", false
	switch {
	case cmd.Op == store.OpCheck:
		allowed, action = grant.Reads(cmd.Key).Node, "read"
	case cmd.Op == store.OpCheckDir:
		allowed, action, below = grant.Reads(cmd.Key).Below, "read", true
	case (cmd.PrevValue != "" || cmd.PrevEmpty) && !grant.Reads(cmd.Key).Node: // a comparison reveals the value
		allowed, action = false, "read"
	case cmd.Op == store.OpCreateInOrder:
		allowed, below = grant.Appends(cmd.Key), true
	case cmd.Recursive, cmd.Dir && cmd.HasTTL: // a directory expires with all that is in it
		allowed, below = writes.Node && writes.Below, writes.Node
	case cmd.Op == store.OpUpdate && cmd.HasTTL && cmd.Value == "" && writes.Node && !writes.Below:
		return b.denyDirectory(ctx, cmd.Key, earlier) // for the same reason
	}
	if !allowed {
		return denied(ctx, action, cmd.Key, below)
	}
	return nil
}

// denyDirectory returns an error if there is a directory at key, or if the earlier
// operations can make one.
func (b *authBackend) denyDirectory(ctx context.Context, key store.Key, earlier []store.Command) error {
	for i := range earlier {
		op := &earlier[i]
		creates := op.Op == store.OpSet || op.Op == store.OpCreate || op.Op == store.OpCreateInOrder
		if creates && key.Contains(op.Key) && (op.Key != key || op.Dir || op.Op == store.OpCreateInOrder) {
			return denied(ctx, "write", key, true)
		}
	}
	a, err := b.Backend.Get(ctx, cluster.Read{Key: key, Quorum: true})
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeKeyNotFound {
		return nil
	}
	if err != nil {
		return err
	}
	closeTree(a)
	if a.Event.Node.Dir {
		return denied(ctx, "write", key, true)
	}
	return nil
}

// redact removes from the event of a write the stored values that the writer may not read. The
// value that the writer sent is kept.
func redact(grant access.Grant, e *store.Event) *store.Event {
	if e == nil || e.Prev == nil || grant.Reads(e.Node.Key).Node {
		return e
	}
	shown := e.WithoutValues()
	if !e.Refresh && !e.Action.Removes() {
		shown.Node = e.Node
	}
	return shown
}

// denied returns the error for a caller who lacks a permission on key, or on all that is below it.
func denied(ctx context.Context, action string, key store.Key, below bool) *reply.V2Error {
	if below {
		key = key.Child("*")
	}
	return reply.V2(access.Lacks(ctx, action, key))
}
