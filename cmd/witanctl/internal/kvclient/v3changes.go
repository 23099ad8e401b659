package kvclient

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/openapi/client"
)

// v3Changes collects a list of changes from watches, which only go forwards.
type v3Changes struct {
	client.ChangesOptions
	root    string
	rows    map[uint64]*client.Change
	counts  map[string]int // changes by key
	busy    map[string]bool
	pruneAt int // the number of rows at which those of busy keys are dropped next
}

// Changes replays the revisions since the last compaction. Those have no times at hand, so a key is busy by the
// number of its changes in all of them.
func (s *v3) Changes(ctx context.Context, root string, o client.ChangesOptions) (*client.ChangePage, error) {
	parts, until, err := s.readableRanges(ctx, root)
	if err != nil {
		return nil, err
	}
	key, _ := parts[0].Request()
	start, err := s.HistoryStart(ctx, string(key))
	if err != nil {
		return nil, err
	}
	from := max(start.Index+1, o.Index) // the compacted revision itself lacks its previous values
	if o.Index != 0 {
		until = min(until, o.Index)
	}
	list := v3Changes{ChangesOptions: o, root: root, rows: map[uint64]*client.Change{}, counts: map[string]int{}, busy: map[string]bool{}}
	for _, part := range parts {
		if err := s.replay(ctx, part, revisionOf(from), revisionOf(until), list.add); err != nil {
			return nil, fmt.Errorf("cannot read the earlier revisions: %w", err)
		}
	}
	page := &client.ChangePage{Changes: list.prune(), Since: start.Index, SinceTime: start.Time}
	if page.Busy = slices.Collect(maps.Keys(list.busy)); o.Limit > 0 && len(page.Changes) > o.Limit {
		page.Changes, page.Next = page.Changes[:o.Limit], page.Changes[o.Limit-1].Index
	}
	for _, c := range page.Changes {
		slices.SortFunc(c.Keys, func(a, b client.ChangedKey) int { return strings.Compare(a.Key, b.Key) })
		c.Time, _ = s.times().TimeOf(ctx, c.Keys[0].Key, revisionOf(c.Index)) // the row is right without a time too
	}
	return page, nil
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

// replay visits the events of a range in the revisions [from, until], with their previous values.
func (s *v3) replay(ctx context.Context, part keyrange.Range, from, until int64, visit func(*clientv3.Event)) error {
	if from > until {
		return nil
	}
	for r, err := range s.watch(ctx, part, true, clientv3.WithRev(from), clientv3.WithPrevKV()) {
		if err != nil {
			return err
		}
		ended := r.IsProgressNotify() && r.Header.Revision >= until
		for _, e := range r.Events {
			if ended = e.Kv.ModRevision >= until; e.Kv.ModRevision <= until {
				visit(e)
			}
		}
		if ended {
			break
		}
	}
	return nil
}

func (l *v3Changes) add(event *clientv3.Event) {
	state := func(kv *mvccpb.KeyValue) *changelist.State {
		if kv == nil { // compacted meanwhile
			return &changelist.State{Unknown: true}
		}
		return &changelist.State{Value: string(kv.Value), Expires: kv.Lease != 0}
	}
	e, revision := changelist.Edit{Key: string(event.Kv.Key)}, uint64(event.Kv.ModRevision)
	if !event.IsCreate() {
		e.Old = state(event.PrevKv)
	}
	if event.Type == mvccpb.PUT {
		e.New = state(event.Kv)
	}
	if !e.Matters() {
		return
	}
	if l.rows[revision] == nil {
		if len(l.rows) >= l.pruneAt {
			l.pruneAt = 2*len(l.prune()) + changesPerPage
		}
		l.rows[revision] = &client.Change{Index: revision, FirstIndex: revision}
	}
	row := l.rows[revision]
	row.Keys = append(row.Keys, client.ChangedKey{Key: e.Key, Action: e.Action(), Old: l.shown(e.Old), New: l.shown(e.New)})
	l.counts[e.Key]++
}

func (l *v3Changes) shown(s *changelist.State) *client.KeyState {
	if s != nil && !l.Values {
		s.Value = ""
	}
	return (*client.KeyState)(s)
}

// prune drops the older rows that have only busy keys, and returns the others, newest first.
func (l *v3Changes) prune() []*client.Change {
	calm := func(k client.ChangedKey) bool {
		return l.All || k.Key == l.root || l.counts[k.Key] <= changelist.BusyChanges
	}
	var rows []*client.Change
	busyRows := 0
	for _, row := range slices.SortedFunc(maps.Values(l.rows), func(a, b *client.Change) int { return cmp.Compare(b.Index, a.Index) }) {
		if !slices.ContainsFunc(row.Keys, calm) {
			if busyRows++; busyRows > changelist.BusyRows {
				l.busy[row.Keys[0].Key] = true
				delete(l.rows, row.Index)
				continue
			}
		}
		rows = append(rows, row)
	}
	return rows
}
