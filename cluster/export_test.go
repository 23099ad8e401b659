package cluster

// ProposeRaw proposes arbitrary bytes to a key group, or to the meta group if group is -1.
func (n *Node) ProposeRaw(group int, entry []byte) error {
	g := n.metaGroup
	if group >= 0 {
		g = n.keys.Groups[group].Replica
	}
	rs, err := g.Submit(entry)
	if err != nil {
		return err
	}
	defer rs.Release()
	<-rs.ResultC()
	return nil
}

// RootReadWait is how long a plain read of the root waits for the other groups.
const RootReadWait = rootReadWait

// LeadAll asks for the leadership of all groups with a store, and reports whether this member has them.
func (n *Node) LeadAll() bool {
	all := true
	for _, g := range n.groups.all() {
		if !g.IsLeader() {
			all = false
			_ = n.nh.RequestLeaderTransfer(g.Shard, n.id.MemberID) // the caller tries again
		}
	}
	return all
}

// LeadMeta is like LeadAll for the meta group.
func (n *Node) LeadMeta() bool {
	if leader, _, _ := n.metaGroup.Leader(); leader == n.id.MemberID {
		return true
	}
	_ = n.nh.RequestLeaderTransfer(n.metaGroup.Shard, n.id.MemberID) // the caller tries again
	return false
}

// StopLastGroup stops this member's replica of the newest group.
func (n *Node) StopLastGroup() error {
	groups := n.groups.all()
	return n.nh.StopShard(groups[len(groups)-1].Shard)
}
