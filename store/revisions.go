package store

import (
	"slices"
	"strings"

	"github.com/witan-kv/witan/store/internal/treekey"
)

// Revision is an event of the history with the time and the user of its command.
type Revision struct {
	Event *Event
	Time  int64  // Command.Time, Unix milliseconds; 0 if it is not known
	User  string // Command.User
}

// RevisionQuery selects a page of a key's revisions.
type RevisionQuery struct {
	Before uint64 // only events with a lower index; 0 means all
	Limit  int    // the most revisions to return, at least 1
	After  uint64 // only events with a higher index
}

// RevisionPage is one page of a key's revisions.
type RevisionPage struct {
	Position
	Revisions []Revision // newest first
	Next      uint64     // Before of the next page; 0 if the history has no more

	// Since is the index above which no change of the key is missing, or 0 if none that the query asks for is.
	// SinceTime is a time from which that holds, in Unix milliseconds, or 0.
	Since     uint64
	SinceTime int64
}

// The history can only be read forwards. Revisions reads it in ranges, the newest first. The first
// range is just large enough for a key that has all events, and each further one is twice as large.
const (
	revisionRangeEvents = 1024    // events in the largest range, on average
	revisionRanges      = 136     // ranges that one call reads at most
	revisionPageBytes   = 1 << 20 // of keys and values; the event that exceeds it is the last of a page
)

// match is an event of the history whose nodes are not read yet.
type match struct {
	index uint64
	ref   eventRef
}

// Revisions returns the kept events that a watcher of the key was shown, newest
// first. The work of a call is bounded, so a page may be short or empty though
// Next is not 0. The error says that the history cannot be read.
func (s *Store) Revisions(k Key, q RevisionQuery) (RevisionPage, error) {
	v, older, err := s.revisionsView(k, q)
	if err != nil {
		return RevisionPage{}, err
	}
	defer v.Release()
	matches, next, err := s.newestMatches(&v, k, q)
	if err != nil {
		return RevisionPage{}, s.failIfDamaged(err)
	}
	page := RevisionPage{Position: Position{Index: v.head.Frontier, RaftIndex: v.head.RaftIndex}, Next: next}
	page.Since, page.SinceTime = older.since, older.sinceTime
	if !k.IsRoot() {
		v.ReadBack(treekey.Node(k.path), min(len(matches), q.Limit)+1)
	}
	size := 0
	for i, m := range matches {
		if i == q.Limit || size > revisionPageBytes {
			page.Next = matches[i-1].index
			break
		}
		e, err := s.readEvent(&v, m.index, &m.ref)
		if err != nil {
			return RevisionPage{}, s.failIfDamaged(err)
		}
		size += e.size()
		page.Revisions = append(page.Revisions, Revision{Event: e, Time: m.ref.time, User: m.ref.user})
	}
	if page.Next == 0 {
		err = older.fill(&page, size, &v, k, q)
	}
	return page, s.failIfDamaged(err)
}

// newestMatches returns the events that the query asks for, newest first, and one
// more than its limit if there is one. If it gives up before that, next is the
// lowest index that it has looked at.
func (s *Store) newestMatches(v *view, k Key, q RevisionQuery) (matches []match, next uint64, err error) {
	h := &v.head
	if h.Events == 0 {
		return nil, 0, nil
	}
	oldest, end := max(h.Oldest, q.After+1), h.Newest+1
	if q.Before != 0 {
		end = min(end, q.Before)
	}
	stride, events := (h.Newest-h.Oldest)/uint64(h.Events)+1, min(q.Limit, revisionRangeEvents)+1
	for ranges := 0; end > oldest && len(matches) <= q.Limit; ranges++ {
		if ranges == revisionRanges {
			return matches, end, nil
		}
		from := end - min(stride*uint64(events), end-oldest)
		events = min(2*events, revisionRangeEvents)
		found, err := s.lastMatches(v, HistoryQuery{From: from, To: end - 1, Scope: Scope{Key: k}, Events: q.Limit + 1 - len(matches)})
		if err != nil {
			return nil, 0, err
		}
		slices.Reverse(found)
		matches, end = append(matches, found...), from
	}
	return matches, 0, nil
}

// lastMatches returns the last q.Events events that the query includes, ascending.
func (s *Store) lastMatches(v *view, q HistoryQuery) (found []match, err error) {
	sc := s.newHistoryScan(v, q)
	sc.onMatch = func(m match) {
		if m.ref.key == q.Scope.Key { // so that a long key is in memory once
			m.ref.key, m.ref.user = q.Scope.Key, strings.Clone(m.ref.user)
		}
		if found = append(found, m); len(found) > q.Events {
			found = found[1:]
		}
	}
	for sc.next <= q.To && err == nil {
		sc.scanned = 0
		s.filter.slots <- struct{}{}
		err = sc.run()
		<-s.filter.slots
	}
	return found, err
}
