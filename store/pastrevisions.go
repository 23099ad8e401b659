package store

import (
	"cmp"
	"slices"

	"github.com/witan-kv/witan/store/internal/lasting"
)

// keyPast is what the lasting versions have of one key.
type keyPast struct {
	changes   map[Key][]lasting.Change // of the key and its ancestors
	since     uint64                   // see RevisionPage
	sinceTime int64
}

// revisionsView returns a view of the history, and the past of k before it, unless the query needs none.
func (s *Store) revisionsView(k Key, q RevisionQuery) (v view, p keyPast, err error) {
	if v, err = s.historyView(); err != nil || q.After+1 >= v.head.HistoryStart() {
		return v, p, err
	}
	v.Release()
	v, err = s.withVersions(s.historyView, func(log *lasting.Log, h *head) {
		p.changes = map[Key][]lasting.Change{}
		for above := k; !above.IsRoot(); above = above.Parent() {
			p.changes[above] = log.Changes(above.path)
		}
		p.since = max(log.KnownFrom(k.path), h.LoadedAt)
		p.sinceTime = log.TimeOf(p.since, h.HistoryStart())
		if i := slices.IndexFunc(p.changes[k], func(c lasting.Change) bool { return c.Index == p.since }); i >= 0 {
			p.sinceTime = p.changes[k][i].Time
		}
	})
	if err != nil {
		return v, p, err
	}
	start := max(v.head.HistoryStart(), 1)
	if p.changes == nil || p.since >= start {
		p.since, p.sinceTime = start-1, 0
	}
	if p.since <= s.opt.FirstIndex && v.head.LoadedAt == 0 {
		p.since, p.sinceTime = 0, 0
	} else if p.sinceTime == 0 {
		p.sinceTime = v.timeOfEvent(start)
	}
	return v, p, nil
}

// fill continues a page that has reached the end of the history with size bytes.
func (p *keyPast) fill(page *RevisionPage, size int, v *view, k Key, q RevisionQuery) error {
	end := min(v.head.Oldest, cmp.Or(q.Before, v.head.Oldest))
	for _, c := range slices.Backward(p.changes[k]) {
		if c.Index >= end || c.Index <= q.After || c.Action == 0 {
			continue
		}
		if n := len(page.Revisions); n == q.Limit || size > revisionPageBytes {
			page.Next = page.Revisions[n-1].Event.Index
			break
		}
		e, err := p.event(v, Key{path: k.path[:len(k.path)-int(c.Above)]}, &c)
		if err != nil {
			return err
		}
		if e != nil {
			size += e.size()
			page.Revisions = append(page.Revisions, Revision{Event: e, Time: c.Time, User: c.User})
		}
	}
	return nil
}

// event returns the event at k that has made a change, or nil if the version that it wrote is lost.
func (p *keyPast) event(v *view, k Key, c *lasting.Change) (*Event, error) {
	e := &Event{Action: Action(c.Action), Index: c.Index}
	old, existed, err := v.keptRecord(k, p.changes[k], c.Index-1)
	if err != nil {
		return nil, err
	}
	if existed {
		e.Prev = old.node(k, v.head.clock)
	} else {
		old = record{dir: c.Above > 0} // a removed directory above the key, or a forgotten value
	}
	if c.Removes {
		e.Node = removedNode(k, &old, c.Index)
		return e, nil
	}
	written, known, err := v.keptRecord(k, p.changes[k], c.Index)
	if err != nil || !known {
		return nil, err
	}
	e.Node = written.node(k, v.head.clock)
	e.Node.ModifiedIndex = c.Index
	return e, nil
}

// keptRecord returns the version of k at an index, if that is among its changes or is the present one.
func (v *view) keptRecord(k Key, changes []lasting.Change, at uint64) (r record, found bool, err error) {
	if c := lasting.At(changes, at); c != nil {
		r, err = decodeRecord(c.Old, c.OldIndex)
		return r, true, err
	}
	r, found, err = v.record(k, v.head.Frontier)
	return r, found && r.version <= at, err
}
