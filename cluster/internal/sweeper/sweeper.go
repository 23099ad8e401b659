// Package sweeper bounds the idle names of locks, elections, barriers, queues and topics. A name is idle if
// the rules of package coord have used its directory, and need nothing in it any more.
//
// Programs notice a removal: a read of the directory fails, and a queue leaves the list. So a collection keeps
// the coord.MaxIdleNames that were used last. Only a program that makes up names, such as a lock for each
// order, gets beyond that.
//
// The store does not record when a directory became empty. So every member notes the names in the events that
// it applies, and it does not matter who has written the keys, or which member dies. While a collection has no
// more candidates than the bound, that is all the work: there is no timer, read or write.
//
//	sweeper.go  the candidates, and when they are looked at
//	remove.go   the look, and the batch that removes
//	survey.go   names whose events this process has not seen
package sweeper

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store"
)

const (
	// quietTime is how long after its last change a name can count as idle.
	quietTime = 10 * time.Second
	// interval is the pause between sweeps, each of which also reads the names that stay.
	interval = 15 * time.Second
	// followerDelay lets the leader go first. A follower finds nothing to do, unless the leader knows fewer
	// candidates or runs a release without a sweeper.
	followerDelay = 2 * interval
)

// Sweeper removes the surplus of idle names in one key group.
type Sweeper struct {
	keys  *v2groups.Keyspace
	group *v2groups.Group
	wake  wakeup.Signal

	mu         sync.Mutex                       // the apply goroutine takes it; never held with another lock
	candidates map[string]map[string]*candidate // by collection and directory
	surveys    map[string]time.Time             // by collection: when a survey was last asked for
}

// candidate is a name that may be idle. A look that finds it needed forgets it until its next event.
type candidate struct {
	coord.Name
	index   uint64    // of its last known change
	changed time.Time // when this process saw that change
	used    uint64    // a directory that was created up to this index is known to be a name
}

// New returns the Sweeper of a group whose replica has not started yet.
func New(keys *v2groups.Keyspace, g *v2groups.Group) *Sweeper {
	s := &Sweeper{keys: keys, group: g, wake: wakeup.New(), candidates: map[string]map[string]*candidate{}, surveys: map[string]time.Time{}}
	g.Observe(s.note)
	return s
}

// note makes candidates of the names that events have changed.
func (s *Sweeper) note(events []*store.Event) {
	for _, e := range events {
		key := e.Node.Key.String()
		name, ok := coord.NameOf(key)
		if !ok || e.Refresh {
			continue
		}
		if e.Node.Dir && e.Action.Removes() {
			s.forget(candidate{Name: coord.Name{Collection: name.Collection, Dir: key}, index: e.Index})
		}
		if name.Dir == name.Collection {
			if e.Node.Key.Name() == coord.SweepName && !e.Action.Removes() {
				s.askSurvey(name.Collection)
			}
			continue
		}
		c := candidate{Name: name, index: e.Index, changed: time.Now()}
		if contender.HasV2Name(key) || name.Collection == coord.QueuesDir && e.Prev != nil && coord.IsClaim(key, e.Prev.Value) {
			c.used = e.Index
		}
		s.add(c)
	}
}

// add merges c into what is known of its name.
func (s *Sweeper) add(c candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := s.candidates[c.Collection]
	if names == nil {
		names = make(map[string]*candidate)
		s.candidates[c.Collection] = names
	}
	known := names[c.Dir]
	if known == nil {
		known = &candidate{Name: coord.Name{Collection: c.Collection, Dir: strings.Clone(c.Dir)}} // the key shares the memory of its log entry
		if names[known.Dir] = known; len(names) > coord.MaxIdleNames {
			s.wake.Wake()
		}
	}
	if known.used = max(known.used, c.used); c.index >= known.index {
		known.index, known.changed = c.index, c.changed
	}
}

// forget drops a candidate that has not changed since c.
func (s *Sweeper) forget(c candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.candidates[c.Collection][c.Dir]; known != nil && known.index <= c.index {
		delete(s.candidates[c.Collection], c.Dir)
	}
}

// isUnchanged reports whether c is still what is known of its name.
func (s *Sweeper) isUnchanged(c candidate) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.candidates[c.Collection][c.Dir]
	return known != nil && known.index == c.index
}

// quiet returns the candidates that have not changed since a time, the last used first.
func (s *Sweeper) quiet(collection string, since time.Time) (names []candidate) {
	if collection == coord.BarriersDir { // an expired waiter may only be paused, and then asks whether it has passed
		since = since.Add(-coord.RecordTTL)
	}
	s.mu.Lock()
	for _, c := range s.candidates[collection] {
		if c.changed.Before(since) {
			names = append(names, *c)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(names, func(a, b candidate) int { return cmp.Compare(b.index, a.index) })
	return names
}

func (s *Sweeper) hasWork() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.surveys) > 0 || slices.ContainsFunc(coord.Collections, func(c string) bool { return len(s.candidates[c]) > coord.MaxIdleNames })
}

// Run sweeps until ctx ends.
func (s *Sweeper) Run(ctx context.Context) {
	s.resume(ctx)
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		}
		for s.hasWork() && ctxtime.Sleep(ctx, interval) {
			since := time.Now().Add(-quietTime)
			if leader, _, _ := s.group.Leader(); leader != s.group.Self {
				since = since.Add(-followerDelay)
			}
			for _, collection := range coord.Collections {
				if s.takeSurvey(collection, since) && s.survey(ctx, collection, since) != nil {
					s.askSurvey(collection)
				}
				_ = s.sweep(ctx, s.quiet(collection, since), coord.MaxIdleNames) // what is left is due again
			}
		}
	}
}
