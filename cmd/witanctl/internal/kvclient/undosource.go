package kvclient

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

// undoReader is the part of a Client that UndoSource uses.
type undoReader interface {
	// readChanges is undo.Source.History for a root that the user may read.
	readChanges(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error)
	// readableRoots returns roots that the user's roles allow reading, or nil if the server does not tell.
	readableRoots(ctx context.Context) []string
	// lookup is undo.Source.Lookup.
	lookup(ctx context.Context, key string, at uint64) (*treefile.Node, error)
}

// UndoLayout returns the layout of s for package undo.
func UndoLayout(s Client) undo.Layout {
	if s.Layout() == treefile.V3 {
		return undo.V3
	}
	return undo.V2
}

// UndoSource lets package undo read the keys of s.
func UndoSource(s Client) undo.Source { return undoSource{s} }

type undoSource struct{ client Client }

// History searches what the user may read, if that user asks for all keys and is denied.
func (s undoSource) History(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error) {
	all, denial := s.client.readChanges(ctx, q, visit)
	if !IsDenied(denial) || q.Root != s.client.Layout().All() {
		return all, denial
	}
	var searched []string
	for _, root := range slices.Sorted(slices.Values(s.client.readableRoots(ctx))) {
		if slices.ContainsFunc(searched, func(above string) bool { return undo.Within(root, above) }) {
			continue
		}
		q.Root = root
		part, err := s.client.readChanges(ctx, q, func(row changelist.Row) error {
			// A role such as /app/* may not remove /app.
			row.Edits = slices.DeleteFunc(row.Edits, func(e changelist.Edit) bool { return e.Key == root && e.Old == nil && e.OnlyDir() })
			return visit(row)
		})
		if IsDenied(err) {
			continue
		}
		if err != nil {
			return all, err
		}
		searched = append(searched, root)
		all.Busy = append(all.Busy, part.Busy...)
		all.Unseen = all.Unseen || part.Unseen
		if part.Since > all.Since {
			all.Since = part.Since
			all.SinceTime = part.SinceTime
		}
		if part.Inside != nil {
			all.Inside = part.Inside
		}
	}
	if len(searched) == 0 {
		return all, denial
	}
	all.Filtered = true
	return all, nil
}

func (s undoSource) Walk(ctx context.Context, root string, visit func(undo.Node)) error {
	_, err := s.client.Walk(ctx, root, WalkOptions{Hidden: true, OrKey: true, Whole: true}, func(n treefile.Node) error {
		visit(n)
		return nil
	})
	if IsMissing(err) {
		return nil
	}
	return err
}

func (s undoSource) Lookup(ctx context.Context, key string, at uint64) (*undo.Node, error) {
	return s.client.lookup(ctx, key, at)
}

func (undoSource) IsDenied(err error) bool { return IsDenied(err) }
