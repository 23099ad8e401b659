package cluster

// ProposeRaw proposes arbitrary bytes to a key group, or to the meta group if group is -1.
func (n *Node) ProposeRaw(group int, entry []byte) error {
	g := n.groups.Meta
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

// LeadAll asks for the leadership of all groups with a store, and reports whether this member has them.
func (n *Node) LeadAll() bool {
	all := true
	for _, g := range n.groups.All() {
		if !g.IsLeader() {
			all = false
			_ = n.groups.Host.RequestLeaderTransfer(g.Shard, n.members.Identity.MemberID) // the caller tries again
		}
	}
	return all
}

// LeadMeta is like LeadAll for the meta group.
func (n *Node) LeadMeta() bool {
	if leader, _, _ := n.groups.Meta.Leader(); leader == n.members.Identity.MemberID {
		return true
	}
	_ = n.groups.Host.RequestLeaderTransfer(n.groups.Meta.Shard, n.members.Identity.MemberID) // the caller tries again
	return false
}

// StopLastGroup stops this member's replica of the newest group.
func (n *Node) StopLastGroup() error {
	groups := n.groups.All()
	return n.groups.Host.StopShard(groups[len(groups)-1].Shard)
}

// V3Keys counts the keys in this member's v3 store. It is -1 without that store.
func (n *Node) V3Keys() int64 {
	if g := n.groups.V3(); g != nil {
		return g.Store.Stats().Keys
	}
	return -1
}

// RaftIndexes returns the last entry that each store has applied.
func (n *Node) RaftIndexes() (indexes []uint64) {
	for _, g := range n.groups.All() {
		_, index := g.Store.Position()
		indexes = append(indexes, index)
	}
	return indexes
}
