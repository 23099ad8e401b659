package v2api

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// History implements undo.Source. A caller who may read some keys can undo a whole change that has only those.
// So the changes of the root are read without a check, and package undo passes each key through mayRead.
func (k *undoKeys) History(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error) {
	root := store.ParseKey(q.Root)
	get := k.backend.Get
	if root.IsRoot() && len(k.grant.Permissions().Read) > 0 {
		get = k.backend.Backend.Get
	}
	return undo.ReadPages(q.Selection, func(query changelist.Query) (*changelist.Page, error) {
		a, err := get(ctx, cluster.Read{Key: root, Quorum: true, Changes: &query})
		if err == nil && a.Changes == nil {
			err = errNoChanges()
		}
		k.advance(a)
		return a.Changes, err
	}, visit)
}

// mayRead implements undo.Request.MayRead. A role such as /app/* sees the directory /app, but must not be asked to
// remove it.
func (k *undoKeys) mayRead(e changelist.Edit) bool {
	reads := k.grant.Reads(store.ParseKey(e.Key))
	return reads.Node || reads.Below && e.OnlyDir() && e.Old != nil
}

// Lookup implements undo.Source.
func (k *undoKeys) Lookup(ctx context.Context, key string, at uint64) (*undo.Node, error) {
	a, err := k.backend.Get(ctx, cluster.Read{Key: store.ParseKey(key), Quorum: true, At: at, Partial: at != 0})
	if err != nil {
		return nil, unlessMissing(err, at != 0)
	}
	closeTree(a)
	return new(undoNode(a.Event.Node)), nil
}

// Walk implements undo.Source.
func (k *undoKeys) Walk(ctx context.Context, root string, visit func(undo.Node)) error {
	a, err := k.backend.Get(ctx, cluster.Read{Key: store.ParseKey(root), Quorum: true, Recursive: true})
	if err != nil {
		return unlessMissing(err, false)
	}
	defer closeTree(a)
	visit(undoNode(a.Event.Node))
	if a.Tree == nil {
		return nil
	}
	if _, err := a.Tree.Select(store.Selection{Hidden: true}); err != nil {
		return err
	}
	for ctx.Err() == nil {
		entry, err := a.Tree.Next()
		if entry == nil {
			return err
		}
		n := undoNode(&entry.Node)
		if entry.Large > 0 {
			if n.Value, err = a.Tree.Value(); err != nil {
				return err
			}
		}
		visit(n)
	}
	return ctx.Err()
}

// IsDenied implements undo.Source.
func (*undoKeys) IsDenied(err error) bool {
	e, ok := errors.AsType[*reply.V2Error](err)
	return ok && e.Code == apierror.V2Unauthorized
}

// unlessMissing returns err, or nil if it says that there is no node. A node of the past may also be unknown.
func unlessMissing(err error, past bool) error {
	e, ok := errors.AsType[*store.Error](err)
	if ok && (e.Code == store.CodeKeyNotFound || e.Code == store.CodeNotDir || past && e.Code == store.CodeEventIndexCleared) {
		return nil
	}
	return err
}

func undoNode(n *store.Node) undo.Node {
	node := undo.Node{Key: n.Key.String(), Value: n.Value, Dir: n.Dir, Index: n.ModifiedIndex}
	if n.HasTTL {
		node.TTL = max(n.TTL, 1)
	}
	return node
}
