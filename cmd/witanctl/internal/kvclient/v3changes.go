package kvclient

import (
	"cmp"
	"context"
	"fmt"
	"math"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

// parallelReplays is how many keys are replayed at once. etcd serves the watches that are behind together, ten times
// a second.
const parallelReplays = 64

// Changes lists the newest of the revisions since the last compaction.
func (s *v3) Changes(ctx context.Context, root string, o client.ChangesOptions) (*client.ChangePage, error) {
	history, start, err := s.historyOf(ctx, root, undo.Span{First: o.Index, Last: cmp.Or(o.Index, math.MaxInt64)})
	if err != nil {
		return nil, err
	}
	list := changelist.Revisions{Root: root, Query: changelist.Query{Limit: o.Limit, All: o.All}, Values: o.Values}
	if err := list.Fill(ctx, history); err != nil {
		return nil, err
	}
	found := list.Page()
	page := &client.ChangePage{Next: found.Next, Busy: found.Busy, Since: start.Index, SinceTime: start.Time}
	for _, row := range found.Rows {
		c := &client.Change{Index: row.Index, FirstIndex: row.First}
		for _, e := range row.Edits {
			c.Keys = append(c.Keys, client.ChangedKey{Key: e.Key, Action: e.Action(), Old: (*client.KeyState)(e.Old), New: (*client.KeyState)(e.New)})
		}
		c.Time, _ = s.times().TimeOf(ctx, c.Keys[0].Key, revisionOf(c.Index)) // the row is right without a time too
		page.Changes = append(page.Changes, c)
	}
	return page, nil
}

// historyOf returns the effective edits at and below root, in those revisions of a span that are not compacted.
func (s *v3) historyOf(ctx context.Context, root string, span undo.Span) (h changelist.History, _ *client.HistoryStart, _ error) {
	parts, present, err := s.readableRanges(ctx, root)
	if err != nil {
		return h, nil, err
	}
	key, _ := parts[0].Request()
	start, err := s.HistoryStart(ctx, string(key))
	if err != nil {
		return h, nil, err
	}
	h.First = max(start.Index+1, span.First) // the compacted revision itself lacks its previous values
	h.Last = min(present, span.Last)
	h.Replay = func(ctx context.Context, from uint64, visit changelist.Visit) error {
		for _, part := range parts {
			if err := s.replay(ctx, part, revisionOf(from), revisionOf(h.Last), visit); err != nil {
				return err
			}
		}
		return nil
	}
	h.ReplayKey = func(ctx context.Context, key string, until uint64, visit changelist.Visit) error {
		return s.replay(ctx, only(key), revisionOf(h.First), revisionOf(until), visit)
	}
	h.Parallel = parallelReplays
	return h, start, nil
}

// readableRanges returns at least one range of root, and the present revision. See list for those that are denied.
func (s *v3) readableRanges(ctx context.Context, root string) (parts []keyrange.Range, revision uint64, _ error) {
	ranges := rangesOf(root)
	for i, part := range ranges {
		key, end := part.Request()
		switch r, err := s.get(ctx, string(key), clientv3.WithRange(string(end)), clientv3.WithCountOnly()); {
		case err == nil:
			parts, revision = append(parts, part), uint64(r.Header.Revision)
		case !IsDenied(err) || i == len(ranges)-1 && parts == nil:
			return nil, 0, err
		case !part.Single():
			s.warnOfDenied(part)
		}
	}
	return parts, revision, nil
}

// quietReports is how many progress reports in a row end a replay, if the server may send them ahead of the events.
// Together they last several times as long as etcd takes to serve a watch that is behind.
const quietReports = 4

// replay visits the effective edits of a range in the revisions [from, until].
func (s *v3) replay(ctx context.Context, part keyrange.Range, from, until int64, visit changelist.Visit) error {
	if from > until {
		return nil
	}
	reports := 0 // of progress, since the last event
	for r, err := range s.watch(ctx, part, true, clientv3.WithRev(from), clientv3.WithPrevKV()) {
		if err != nil {
			return fmt.Errorf("cannot read the earlier revisions: %w", err)
		}
		ended := false
		if r.IsProgressNotify() && r.Header.Revision >= until {
			reports++
			ended = reports == quietReports || !reportsProgressEarly(s.version(ctx))
		}
		for _, event := range r.Events {
			reports = 0
			revision := event.Kv.ModRevision
			ended = revision >= until
			if e := changelist.EditOf(event); revision <= until && (e.Matters() || e.OnlyExpiring()) {
				if err := visit(uint64(revision), e); err != nil {
					return err
				}
			}
		}
		if ended {
			break
		}
	}
	return nil
}
