// Package sweeper removes the directories of locks, elections, barriers, queues and topics that hold nothing
// that is needed. Package coord says what that is.
//
// Every member notes the names in the events that it applies, so it does not matter who has written the keys,
// or which member dies. It looks at a name when that has been quiet for a while. So a busy name costs no
// read or write, and an idle member has no timer.
//
//	sweeper.go  when a name is looked at
//	remove.go   the look, and the batch that removes
//	survey.go   names whose events this process has not seen
package sweeper

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/wakeup"
	"github.com/witan-kv/witan/store"
)

const (
	// quietTime is how long after its last change the leader looks at a name. The others wait twice as long,
	// and find it gone unless the leader has failed or runs a release without a sweeper.
	quietTime = 10 * time.Second
	interval  = time.Second

	// lateWaiterTime is how long a barrier remembers its last round after a waiter has expired. That
	// waiter may only be paused, and then asks whether it has passed.
	lateWaiterTime = coord.RecordTTL
)

// Sweeper removes the unused names of one key group.
type Sweeper struct {
	keys  *v2groups.Keyspace
	group *v2groups.Group
	wake  wakeup.Signal

	mu      sync.Mutex // the apply goroutine takes it; never held with another lock
	pending map[string]*candidate
}

// candidate is a name that has changed since the last look.
type candidate struct {
	coord.Name
	changed time.Time
	expired time.Time // when a waiter of a barrier last did
	used    uint64    // a directory that was created up to this index is known to be a name
}

// New returns the Sweeper of a group whose replica has not started yet.
func New(keys *v2groups.Keyspace, g *v2groups.Group) *Sweeper {
	s := &Sweeper{keys: keys, group: g, wake: wakeup.New()}
	g.Observe(s.note)
	return s
}

// note makes candidates of the names that events have changed.
func (s *Sweeper) note(events []*store.Event) {
	for _, e := range events {
		key := e.Node.Key.String()
		name, ok := coord.NameOf(key)
		if !ok || e.Refresh || name.Dir == name.Collection && e.Node.Key.Name() != coord.SweepName {
			continue
		}
		c := candidate{Name: name, changed: time.Now()}
		if coord.IsContender(key) || name.Collection == coord.QueuesDir && e.Prev != nil && coord.IsClaim(key, e.Prev.Value) {
			if c.used = e.Index; name.Collection == coord.BarriersDir && e.Action == store.ActionExpire {
				c.expired = c.changed
			}
		}
		s.add(c)
	}
}

// add merges c into what is known of its name.
func (s *Sweeper) add(c candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.pending[c.Dir]
	if known == nil {
		if s.pending == nil {
			s.pending = make(map[string]*candidate)
			s.wake.Wake()
		}
		known = &candidate{Name: coord.Name{Collection: c.Collection, Dir: strings.Clone(c.Dir)}} // the key shares the memory of its log entry
		s.pending[known.Dir] = known
	}
	known.changed, known.expired, known.used = later(known.changed, c.changed), later(known.expired, c.expired), max(known.used, c.used)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// takeQuiet hands over the candidates that are due, and reports whether others are left.
func (s *Sweeper) takeQuiet() (due []candidate, more bool) {
	limit := time.Now().Add(-quietTime)
	if leader, _, _ := s.group.Leader(); leader != s.group.Self {
		limit = limit.Add(-quietTime)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for dir, c := range s.pending {
		if c.changed.Before(limit) {
			due = append(due, *c)
			delete(s.pending, dir)
		}
	}
	if len(s.pending) == 0 {
		s.pending = nil
	}
	return due, s.pending != nil
}

func (s *Sweeper) isPending(dir string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pending[dir] != nil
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
		for more := true; more && coord.Sleep(ctx, interval); {
			var due []candidate
			due, more = s.takeQuiet()
			s.sweep(ctx, due)
		}
	}
}
