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
			s.askSurvey(collection)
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

func (s *Sweeper) askSurvey(collection string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.surveys[collection] = time.Now()
	s.wake.Wake()
}

// takeSurvey reports, once, whether a survey was asked for before a time.
func (s *Sweeper) takeSurvey(collection string, before time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	asked, due := s.surveys[collection]
	if due = due && asked.Before(before); due {
		delete(s.surveys, collection)
	}
	return due
}

// survey makes candidates of all names of a collection. It sweeps after each page, which bounds their memory.
// If the key coord.SweepName has asked for it, no idle name stays, and the key goes last.
func (s *Sweeper) survey(ctx context.Context, collection string, since time.Time) (err error) {
	dir, keep, used := store.ParseKey(collection), coord.MaxIdleNames, uint64(0)
	var done []store.Command
	switch mark, rejected := s.group.Store.Read(dir.Child(coord.SweepName), false); {
	case mark.Tree != nil:
		mark.Tree.Close()
	case rejected == nil:
		keep, used, done = 0, mark.Event.Node.ModifiedIndex, removal(mark.Event.Node)
	case !leavesTraces(collection):
		return nil
	}
	for page := s.namesAfter(dir, dir); len(page) > 0; page = s.namesAfter(dir, page[len(page)-1].Key) {
		for _, n := range page { // it ranks just before its creation, so that any event of the name counts instead
			s.add(candidate{Name: coord.Name{Collection: collection, Dir: n.Key.String()}, index: n.CreatedIndex - 1, used: used})
		}
		if err = s.sweep(ctx, s.quiet(collection, since), keep); err != nil && !isRejection(err) {
			break
		}
	}
	if err != nil {
		return err
	}
	return s.commit(ctx, done)
}

// namesAfter returns a page of the names of a collection.
func (s *Sweeper) namesAfter(dir, after store.Key) (page []store.Node) {
	r, rejected := s.group.Store.Read(dir, false)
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
		page = append(page, store.Node{Key: e.Node.Key, CreatedIndex: e.Node.CreatedIndex})
	}
	return page
}
