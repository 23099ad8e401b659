package cluster

import (
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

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

// Status reports on this member and its replicas.
func (n *Node) Status() Status {
	leader, term, _ := n.keys.Groups[0].Leader()
	s := Status{
		ClusterID: n.id.ClusterID, ID: n.id.MemberID, Name: n.cfg.Name,
		Leader: leader, LeaderSince: n.keys.Groups[0].LeaderInfo().Since, Term: term, StartTime: n.started,
	}
	s.AppendsReceived, s.AppendsSent = n.transport.AppendFlows()
	for _, m := range n.meta.members() {
		if m.ID != n.id.MemberID {
			s.Followers = append(s.Followers, Follower{m.ID, n.transport.AppendsTo(m.ID)})
		}
	}
	voters := replica.VotersByShard(n.nh)
	leader, term, _ = n.metaGroup.Leader()
	s.Meta = MetaStatus{Leader: leader, Term: term, Voters: voters[raftlog.MetaShard]}
	for _, g := range n.keys.Groups {
		leader, term, _ := g.Leader()
		raftIndex, index, hash := g.Store.Digest()
		s.Groups = append(s.Groups, GroupStatus{
			Group: g.ID, Leader: leader, Term: term, RaftIndex: raftIndex, Index: index, Hash: hash,
			Voters: voters[g.Shard], Keys: g.Store.Stats(), Skipped: g.Skipped.Count(), StoreBytes: n.storeBytes(g),
		})
		s.ClosedIndex = index
	}
	for _, hub := range n.keys.Hubs() {
		s.Watchers += hub.Watchers()
	}
	if n.keys.Sharded() {
		s.ClosedIndex = n.keys.ClosedIndex()
	}
	return s
}
