package sweeper

import (
	"context"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// replayed is how many indexes before the start are searched for contenders and claims. A queue's events can be large.
var replayed = map[string]uint64{coord.LocksDir: 200_000, coord.ElectionsDir: 200_000, coord.BarriersDir: 200_000, coord.QueuesDir: 5_000}

const (
	pageSize  = 1000 // names or events
	pageBytes = 1 << 20
)

// leavesTraces reports whether the keys of an unused name can show that it is one. Otherwise only its events do.
func leavesTraces(collection string) bool {
	return collection == coord.QueuesDir || collection == coord.TopicsDir
}

// resume finds the candidates that the last process had when it ended.
func (s *Sweeper) resume(ctx context.Context) {
	for _, collection := range coord.Collections {
		if dir := store.ParseKey(collection); s.hasDir(dir) {
			s.replay(ctx, dir, replayed[collection])
			s.add(candidate{Name: coord.Name{Collection: collection, Dir: collection}, changed: time.Now()})
		}
	}
}

// hasDir reports whether the group has a top-level directory. Store.Read would show in the statistics of a new member.
func (s *Sweeper) hasDir(dir store.Key) bool {
	root, rejected := store.ReadRoot([]*store.Store{s.group.Store}, true, s.group.Store.Frontier())
	if rejected != nil {
		return false
	}
	defer root.Tree.Close()
	entered, _ := root.Tree.Select(store.Selection{After: dir})
	return len(entered) > 0
}

// replay notes the newest events of the history below dir.
func (s *Sweeper) replay(ctx context.Context, dir store.Key, indexes uint64) {
	st := s.group.Store
	q := store.HistoryQuery{To: st.Frontier(), Scope: store.Scope{Key: dir, Recursive: true}, Events: pageSize, Bytes: pageBytes}
	for q.From = q.To - min(q.To, indexes); q.From <= q.To && ctx.Err() == nil; {
		_, oldest := st.HistorySize()
		q.From = max(q.From, oldest)
		events, next, err := st.ReadHistory(q)
		if _, oldest = st.HistorySize(); err != nil && oldest <= q.From { // else new events have pushed out that index
			return
		}
		s.note(events)
		q.From = max(q.From, next)
	}
}

// survey sweeps all names of a collection, and then removes the key coord.SweepName that may have asked for it.
func (s *Sweeper) survey(ctx context.Context, all candidate) {
	dir := store.ParseKey(all.Dir)
	done := batch{names: []candidate{all}}
	switch mark, rejected := s.group.Store.Read(dir.Child(coord.SweepName), false); {
	case mark.Tree != nil:
		mark.Tree.Close()
	case rejected == nil:
		all.used, done.ops = mark.Event.Node.ModifiedIndex, removal(mark.Event.Node)
	case !leavesTraces(all.Collection):
		return
	}
	for page := s.namesAfter(all, dir); len(page) > 0 && ctx.Err() == nil; page = s.namesAfter(all, store.ParseKey(page[len(page)-1].Dir)) {
		s.sweep(ctx, page)
	}
	if ctx.Err() == nil {
		s.commit(ctx, done)
	}
}

// namesAfter returns a page of the names of a collection.
func (s *Sweeper) namesAfter(all candidate, after store.Key) (page []candidate) {
	r, rejected := s.group.Store.Read(store.ParseKey(all.Dir), false)
	if rejected != nil || r.Tree == nil {
		return nil
	}
	defer r.Tree.Close()
	if _, err := r.Tree.Select(store.Selection{After: after}); err != nil {
		return nil
	}
	for len(page) < pageSize {
		e, err := r.Tree.Next()
		if err != nil || e == nil {
			break
		}
		page = append(page, candidate{Name: coord.Name{Collection: all.Collection, Dir: e.Node.Key.String()}, used: all.used})
	}
	return page
}
