package membership

import (
	"context"
	"maps"
	"slices"
)

// UnreachedSubject is the subject of the poll to which members respond with Unreached. It is part of the peer protocol.
const UnreachedSubject = "unreached"

// Unreached returns the members that this member cannot reach. A link counts only once a dial has failed: just
// after a start, or after one connection has closed, it is about to work.
func (m *Manager) Unreached() []uint64 {
	return slices.DeleteFunc(m.Directory.OtherIDs(), func(id uint64) bool {
		link := m.Transport.Link(id)
		return link.Err == nil || link.DialErr == nil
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
