package kvclient

import (
	"context"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

func (s v2) readChanges(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error) {
	return undo.ReadPages(q.Selection, func(query changelist.Query) (*changelist.Page, error) {
		page, err := s.client.Changes(ctx, q.Root, &client.ChangesOptions{
			After: query.Before, Index: query.Index, Limit: query.Limit, All: query.All, Values: !q.KeysOnly, Quorum: true,
		})
		if err != nil {
			return nil, err
		}
		return listPage(page), nil
	}, visit)
}

func listPage(from *client.ChangePage) *changelist.Page {
	page := &changelist.Page{Next: from.Next, Busy: from.Busy, Since: from.Since}
	if from.SinceTime != nil {
		page.SinceTime = from.SinceTime.UnixMilli()
	}
	for _, c := range from.Changes {
		row := changelist.Row{First: c.FirstIndex, Index: c.Index, Incomplete: c.Incomplete, Truncated: c.Truncated, Expiring: c.Expiring}
		for _, k := range c.Keys {
			row.Edits = append(row.Edits, changelist.Edit{Key: k.Key, Old: (*changelist.State)(k.Old), New: (*changelist.State)(k.New)})
		}
		page.Rows = append(page.Rows, row)
	}
	return page
}

func (s v2) readableRoots(ctx context.Context) (roots []string) {
	me, err := s.client.WhoAmI(ctx)
	if err != nil {
		return nil
	}
	for _, pattern := range me.Permissions.KV.Read {
		roots = append(roots, client.CleanKey(strings.TrimSuffix(pattern, "*")))
	}
	return roots
}

func (s v2) lookup(ctx context.Context, key string, at uint64) (*treefile.Node, error) {
	o := client.GetOptions{Quorum: true, Limit: 1, AtIndex: at}
	if at != 0 {
		o.Unknown = new([]string)
	}
	r, err := s.client.Get(ctx, key, &o)
	if IsMissing(err) || at != 0 && IsCompacted(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return new(nodeOf(r.Node)), nil
}
