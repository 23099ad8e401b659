package v2groups

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// merger puts the events of several groups into index order and keeps the closed index moving.
// While a reader or a watcher of the root waits, it proposes a tick to each idle group that holds
// the closed index back (docs/internals/design.md §3).
type merger struct {
	groups []*Group
	hub    *watch.Hub // watchers of the root
	merge  *watch.Merge

	work     chan struct{} // wakes run
	waiting  atomic.Int64  // number of calls of waitClosed in progress
	inFlight []atomic.Bool // by group: a tick is being proposed

	mu       sync.Mutex    // no other lock is taken under it
	advanced chan struct{} // closed and replaced when the closed index may have risen
}

func newMerger(groups []*Group, tailBytes int) *merger {
	m := &merger{
		groups:   groups,
		work:     make(chan struct{}, 1),
		inFlight: make([]atomic.Bool, len(groups)),
		advanced: make(chan struct{}),
	}
	frontiers := make([]uint64, len(groups))
	for i, g := range groups {
		frontiers[i] = g.Store.Frontier()
	}
	m.hub = watch.NewHub(m, slices.Min(frontiers), tailBytes)
	m.merge = watch.NewMerge(m.hub, frontiers)
	return m
}

// publish adds the events of one group. Only that group's apply goroutine calls it.
func (m *merger) publish(group int, frontier uint64, events []*store.Event) {
	m.merge.Publish(group, frontier, events...)
	m.notify()
}

// skip moves one group to frontier; see Group.skip.
func (m *merger) skip(group int, frontier uint64) {
	m.merge.Skip(group, frontier)
	m.notify()
}

// notify wakes the goroutines that depend on the closed index.
func (m *merger) notify() {
	if m.waiting.Load() > 0 {
		m.mu.Lock()
		close(m.advanced)
		m.advanced = make(chan struct{})
		m.mu.Unlock()
	}
	if m.hasWaiters() {
		m.wake()
	}
}

// hasWaiters reports whether a reader or a watcher needs the closed index to advance.
func (m *merger) hasWaiters() bool {
	return m.waiting.Load() > 0 || m.hub.Watchers() > 0
}

func (m *merger) wake() {
	select {
	case m.work <- struct{}{}:
	default:
	}
}

// waitClosed returns when the closed index has reached index, or ctx ends.
func (m *merger) waitClosed(ctx context.Context, index uint64) error {
	if m.merge.Closed() >= index {
		return nil
	}
	m.waiting.Add(1)
	defer m.waiting.Add(-1)
	for {
		m.mu.Lock()
		advanced := m.advanced
		m.mu.Unlock()
		if m.merge.Closed() >= index {
			return nil
		}
		m.wake()
		select {
		case <-advanced:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.groups[0].Stopped:
			return replica.ErrStopped
		}
	}
}

// run proposes ticks while there are waiters, until ctx ends.
func (m *merger) run(ctx context.Context) {
	var ticks sync.WaitGroup
	defer ticks.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.work:
		}
		if !m.hasWaiters() {
			continue
		}
		target := highestFrontier(m.groups)
		for _, i := range m.merge.Lagging(target) {
			if m.inFlight[i].CompareAndSwap(false, true) {
				ticks.Go(func() { m.tick(ctx, m.groups[i], target) })
			}
		}
	}
}

// tickPause is the pause after a tick has failed.
const tickPause = 50 * time.Millisecond

// tick raises a group's frontier to floor. One is in flight per group at most.
func (m *merger) tick(ctx context.Context, g *Group, floor uint64) {
	if err := g.Proposer.Tick(ctx, floor); err != nil {
		timer := time.NewTimer(tickPause)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
			return
		}
	}
	m.inFlight[g.ID].Store(false)
	m.wake() // more may have been written meanwhile
}

// ReadHistory implements watch.Source. It merges the histories of all groups, up to the closed
// index.
func (m *merger) ReadHistory(q store.HistoryQuery) ([]*store.Event, uint64, error) {
	q.To = min(q.To, m.merge.Closed())
	next := max(q.From, q.To+1)
	pages := make([][]*store.Event, len(m.groups))
	for i, g := range m.groups {
		page, groupNext, err := g.Store.ReadHistory(q)
		if err != nil {
			return nil, 0, err
		}
		pages[i], next = page, min(next, groupNext)
	}
	events, next := mergeEvents(pages, next, q.Events)
	return events, next, nil
}

// mergeEvents merges pages into one of at most limit events. Each page is in index order and
// complete below next. The second result is the index below which the merged page is complete.
func mergeEvents(pages [][]*store.Event, next uint64, limit int) ([]*store.Event, uint64) {
	var out []*store.Event
	for {
		first := -1
		for i, page := range pages {
			if len(page) > 0 && page[0].Index < next && (first < 0 || page[0].Index < pages[first][0].Index) {
				first = i
			}
		}
		if first < 0 {
			return out, next
		}
		if len(out) == limit {
			return out, out[limit-1].Index + 1
		}
		out = append(out, pages[first][0])
		pages[first] = pages[first][1:]
	}
}
