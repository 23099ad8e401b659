package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/added"
	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/flatspace"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// group is this member's replica of a group with a store, of any kind.
type group struct {
	*raftgroup.Group
	begin      datadir.Replica
	store      groupstore.Store
	checkEntry func(entry []byte, member, bootCount uint64) error
	machine    added.Machine    // nil in a key group
	space      *flatspace.Space // nil but in the flat group
	usage      datadir.Usage

	// Guarded by groupList.mu.
	running bool      // the replica has started, and is attached
	gained  time.Time // when it did, if the member was serving by then
}

// groupList holds the groups with a store: the key groups by number, then the added ones. It only
// grows. A group enters it before its replica starts, because raft then asks for it. It is safe for
// concurrent use.
type groupList struct {
	mu      sync.RWMutex // only the lock of a replica is taken under it
	groups  []*group
	changed chan struct{} // closed and replaced when a replica has started
}

func newGroupList() *groupList { return &groupList{changed: make(chan struct{})} }

func (l *groupList) add(g *group) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.groups = append(l.groups, g)
}

// setRunning records that the replica of g has started.
func (l *groupList) setRunning(g *group, serving bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if g.running = true; serving {
		g.gained = time.Now()
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// find returns the first group that matches, or nil.
func (l *groupList) find(match func(catalog.Entry) bool) *group {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if i := slices.IndexFunc(l.groups, func(g *group) bool { return match(g.Entry) }); i >= 0 {
		return l.groups[i]
	}
	return nil
}

func (l *groupList) byShard(shard uint64) *group {
	return l.find(func(e catalog.Entry) bool { return e.Shard == shard })
}

// runs reports whether the replica of g has started.
func (l *groupList) runs(g *group) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return g.running
}

// barrier is the Barrier of a group. It waits for a replica that this member is about to start.
func (l *groupList) barrier(ctx context.Context, shard uint64) error {
	for {
		groups, changed := l.running()
		if i := slices.IndexFunc(groups, func(g *group) bool { return g.Shard == shard }); i >= 0 {
			return groups[i].Barrier(ctx)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// all returns every group, even if its replica has not started.
func (l *groupList) all() []*group {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Clone(l.groups)
}

// running returns the groups whose replicas have started, and a channel that is closed when there are more.
func (l *groupList) running() (groups []*group, changed <-chan struct{}) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(l.groups), func(g *group) bool { return !g.running }), l.changed
}

// raftGroups is running for raftgroup.Reclaim.
func (l *groupList) raftGroups() (list []*raftgroup.Group) {
	groups, _ := l.running()
	for _, g := range groups {
		list = append(list, g.Group)
	}
	return list
}

// replicas returns the replicas that are expected to have a leader. A group that was just gained gets
// the time of one request for its first election. Otherwise all members would turn unhealthy at once.
func (l *groupList) replicas() (list []*replica.Replica) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, g := range l.groups {
		if g.running && (g.LeaderInfo().Changes > 0 || time.Since(g.gained) > g.Timeout) {
			list = append(list, g.Replica)
		}
	}
	return list
}

// replicas is groupList.replicas with the meta group first.
func (n *Node) replicas() []*replica.Replica {
	return append([]*replica.Replica{n.metaGroup}, n.groups.replicas()...)
}

// replicaOf returns this member's replica of any group, or nil.
func (n *Node) replicaOf(shard uint64) *replica.Replica {
	if shard == catalog.MetaShard {
		return n.metaGroup
	}
	if g := n.groups.byShard(shard); g != nil {
		return g.Replica
	}
	return nil
}
