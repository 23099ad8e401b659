package cluster

import "github.com/witan-kv/witan/cluster/peer"

// Members lists the members by ascending id.
func (n *Node) Members() []Member { return n.meta.members() }

// Leader returns the member that leads the first key group, which is the whole
// key space unless there are several.
func (n *Node) Leader() (Member, bool) {
	leader, _, _ := n.keys.Groups[0].Leader()
	return n.meta.member(leader)
}

// peerURLs is where the transport finds a member. A member that has just
// joined may not have it in its table yet.
func (n *Node) peerURLs(member uint64) []string {
	if n.meta.removed(member) {
		return nil
	}
	if m, ok := n.meta.member(member); ok {
		return n.contacts.complete(member, m.PeerURLs)
	}
	for _, c := range n.id.Contacts {
		if c.ID == member {
			return n.contacts.complete(member, c.PeerURLs)
		}
	}
	return n.contacts.complete(member, nil)
}

func (n *Node) peerMembers() []peer.Member {
	var out []peer.Member
	for _, m := range n.meta.members() {
		out = append(out, peer.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs})
	}
	return out
}

// others lists the ids of the other members.
func (n *Node) others() []uint64 {
	var ids []uint64
	for _, m := range n.meta.members() {
		if m.ID != n.id.MemberID {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Member is one server of the cluster, as /v2/members shows it.
type Member struct {
	ID         uint64   `json:"id,string"`
	Name       string   `json:"name,omitempty"`       // empty until the member has started
	PeerURLs   []string `json:"peerURLs"`             // sorted
	ClientURLs []string `json:"clientURLs,omitempty"` // sorted; empty until the member has started
}
