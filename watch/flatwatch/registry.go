package flatwatch

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// group is the open watchers of one range.
type group struct {
	keyrange.Range
	open atomic.Int64                  // live or not; changed under registry.mu
	live []*hub.Watcher[event, filter] // in no order
	node                               // unless the range is a single key
	page sharedPage
}

// registry is the hub.Registry of the v3 key space. A group stays in it while it has open
// watchers. So a watcher falls behind and goes live again in constant time, which all do after a
// huge revision.
type registry struct {
	seed maphash.Seed

	mu     sync.Mutex // guards the maps and the tree; taken after the hub's lock, which guards group.live
	keys   map[string]*group
	ranges map[keyrange.Range]*group
	root   *group // of the tree of ranges
}

func newRegistry() *registry {
	return &registry{seed: maphash.MakeSeed(), keys: map[string]*group{}, ranges: map[keyrange.Range]*group{}}
}

// acquire returns the group of s, and counts one more watcher in it.
func (r *registry) acquire(s keyrange.Range) *group {
	r.mu.Lock()
	defer r.mu.Unlock()
	var g *group
	if s.Single() {
		if g = r.keys[s.Start]; g == nil {
			g = &group{Range: s}
			r.keys[s.Start] = g
		}
	} else if g = r.ranges[s]; g == nil {
		g = &group{Range: s, node: node{priority: maphash.Comparable(r.seed, s)}}
		r.ranges[s] = g
		r.root = r.root.insert(g)
	}
	g.open.Add(1)
	return g
}

// release undoes acquire.
func (r *registry) release(g *group) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch open := g.open.Add(-1); {
	case open > 0:
	case g.Single():
		delete(r.keys, g.Start)
	default:
		delete(r.ranges, g.Range)
		r.root = r.root.remove(g)
		g.node = node{}
	}
}

func (r *registry) Add(w *hub.Watcher[event, filter]) {
	f := w.Filter()
	f.slot = len(f.group.live)
	f.group.live = append(f.group.live, w)
}

func (r *registry) Remove(w *hub.Watcher[event, filter]) {
	f := w.Filter()
	live, last := f.group.live, len(f.group.live)-1
	live[f.slot] = live[last]
	live[f.slot].Filter().slot = f.slot
	live[last] = nil
	f.group.live = live[:last]
}

func (r *registry) AppendMatching(dst []*hub.Watcher[event, filter], e event) []*hub.Watcher[event, filter] {
	r.mu.Lock()
	defer r.mu.Unlock()
	if g := r.keys[string(e.bare.Kv.Key)]; g != nil {
		dst = g.appendLive(dst, e)
	}
	return r.root.appendCovering(dst, e)
}

// appendLive appends the live watchers of g that want e, which is in g's range.
func (g *group) appendLive(dst []*hub.Watcher[event, filter], e event) []*hub.Watcher[event, filter] {
	for _, w := range g.live {
		if w.Filter().wantsType(e) {
			dst = append(dst, w)
		}
	}
	return dst
}
