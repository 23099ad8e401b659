package cluster_test

import (


	"github.com/witan-kv/witan/cluster"
)

// mustPosition returns the position of a member's first group.
func mustPosition(n *cluster.Node) (index, raftIndex uint64) {
	g := n.Status().Groups[0]
	return g.Index, g.RaftIndex
}
