package membership

import (
	"context"
	"maps"
	"slices"
	"sync"
)

// UnreachedSubject is the subject of the poll to which members respond with CheckUnreached. It is part of the peer protocol.
const UnreachedSubject = "unreached"

// Unreached returns the members that this member cannot reach.
func (m *Manager) Unreached() []uint64 {
	return slices.DeleteFunc(m.Directory.OtherIDs(), func(id uint64) bool { return !m.Transport.Link(id).Unreachable() })
}

// CheckUnreached is Unreached, and also tries the links about which nothing is known yet. A member that has just
// started would otherwise claim to reach those whose firewalls drop its connections. It returns before a poll gives up.
func (m *Manager) CheckUnreached() []uint64 {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout/2)
	defer cancel()
	others := m.Directory.OtherIDs()
	var reached sync.Map // by member
	var checks sync.WaitGroup
	for _, id := range others {
		checks.Go(func() {
			link := m.Transport.Link(id)
			if link.Err == nil || (!link.Unreachable() && m.Transport.Check(ctx, id) == nil) {
				reached.Store(id, nil)
			}
		})
	}
	checks.Wait()
	return slices.DeleteFunc(others, func(id uint64) bool {
		_, ok := reached.Load(id)
		return ok
	})
}

// couldElect reports whether one of the voters has links in both directions to a majority of them. A link counts
// unless one of its ends says that it is broken.
func (m *Manager) couldElect(ctx context.Context, voters []uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	own := m.Unreached()
	asked := slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool { return slices.Contains(own, id) })
	unreached := maps.Collect(Poll(ctx, m, asked, UnreachedSubject, own))
	return slices.ContainsFunc(voters, func(a uint64) bool {
		linked := slices.DeleteFunc(slices.Clone(voters), func(b uint64) bool {
			return slices.Contains(unreached[a], b) || slices.Contains(unreached[b], a)
		})
		return len(linked) > len(voters)/2
	})
}
