package apitest

import (
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/poll"
	"github.com/witan-kv/witan/internal/simtest"
)

// FlatNode starts a member, and waits for its flat key space.
func FlatNode(t *testing.T) *cluster.Node {
	t.Helper()
	node := clustertest.Start(t, clustertest.Options{}).Nodes[0]
	AwaitFlat(t, node)
	return node
}

// AwaitFlat returns the flat key space of a member when it has a leader.
func AwaitFlat(t *testing.T, node *cluster.Node) (space flatapi.Space) {
	t.Helper()
	poll.Until(t, "the flat key space has a leader", func() bool {
		var err error
		space, err = node.Flat()
		return err == nil && space.Leader() != 0
	})
	return space
}

// Parts are the subtests of one test, by name.
type Parts map[string]func(*testing.T, *cluster.Node)

// RunParts runs each part in simulated time, on a member of its own from start.
func RunParts(t *testing.T, start func(*testing.T) *cluster.Node, all Parts) {
	for name, part := range all {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) { part(t, start(t)) })
		})
	}
}

// RunPartsInRealTime is like RunParts, for parts that cannot be simulated: package tlsconn needs sockets, and a
// watch of etcd's Go client waits on a global channel, which stops a fake clock.
func RunPartsInRealTime(t *testing.T, start func(*testing.T) *cluster.Node, all Parts) {
	for name, part := range all {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			part(t, start(t))
		})
	}
}
