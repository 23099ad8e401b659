package healthlog

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/beat"
)

// contactInterval is how often two followers probe each other. Raft sends nothing between them, so a broken link
// would otherwise show only when the leader fails, and they need it for the election.
const contactInterval = 5 * time.Second

// contacts says, by member, whether the last round found it reachable.
type contacts = atomic.Pointer[map[uint64]bool]

// Reaches reports whether this member is in contact with another. Where one leads the other only raft's messages
// count, because a member whose raft stands still responds to a probe.
func (m *Monitor) Reaches(id uint64) bool {
	if _, alive := m.Transport.Alive(id); alive || m.expectsTraffic(id) {
		return alive
	}
	last := m.contacts.Load()
	return last != nil && (*last)[id]
}

func (m *Monitor) expectsTraffic(id uint64) bool {
	return slices.ContainsFunc(m.Replicas(), func(r *replica.Replica) bool {
		leader, _, _ := r.Leader()
		return leader == id || leader == r.Self
	})
}

// watchContacts renews the contacts until ctx ends.
func (m *Monitor) watchContacts(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(contactInterval):
		}
		if !m.starting() {
			m.contacts.Store(new(m.findContacts(ctx)))
		}
	}
}

func (m *Monitor) findContacts(ctx context.Context) map[uint64]bool {
	var (
		probes sync.WaitGroup
		mu     sync.Mutex
	)
	found := map[uint64]bool{}
	for _, other := range m.Members.Members() {
		if other.ID == m.Meta.Self {
			continue
		}
		probes.Go(func() {
			_, reached := m.Transport.Alive(other.ID)
			if !reached && !m.expectsTraffic(other.ID) {
				reached = m.Transport.Probe(ctx, other.ID) == nil
			}
			mu.Lock()
			defer mu.Unlock()
			found[other.ID] = reached
		})
	}
	probes.Wait()
	return found
}
