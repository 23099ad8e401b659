package cluster_test

import (
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/store"
)

// mustPosition returns the position of a member's first group.
func mustPosition(n *cluster.Node) (index, raftIndex uint64) {
	g := n.Status().Groups[0]
	return g.Index, g.RaftIndex
}
