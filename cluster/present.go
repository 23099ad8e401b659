package cluster

import (
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// otherMembers lists the other members as far as this one knows them. One that joins
// knows those it was told of until it has the table. All have a name.
func (n *Node) otherMembers() []peer.Member {
	var out []peer.Member
	if len(n.id.Contacts) > 0 && !n.life.Reached(lifecycle.Serving) {
		for _, c := range n.id.Contacts {
			out = append(out, peer.Member{ID: c.ID, Name: c.Name, PeerURLs: c.PeerURLs})
		}
	} else {
		out = n.peerMembers()
	}
	kept := out[:0]
	for _, m := range out {
		if m.ID != n.id.MemberID {
			m.Name = n.nameOf(m.ID)
			kept = append(kept, m)
		}
	}
	return kept
}

// nameOf returns what a member is called: by itself, or in the initial cluster
// until it has started, or else its id.
func (n *Node) nameOf(member uint64) string {
	if m, ok := n.meta.member(member); ok && m.Name != "" {
		return m.Name
	}
	for _, known := range [][]datadir.Member{n.id.Contacts, n.id.Members} {
		for _, m := range known {
			if m.ID == member && m.Name != "" {
				return m.Name
			}
		}
	}
	return peer.Target(member)
}
