package apitest

import (
	"fmt"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

// V3Node starts a member, and waits for its v3 key space.
func V3Node(t *testing.T) *cluster.Node {
	t.Helper()
	node := clustertest.Start(t, clustertest.Options{}).Nodes[0]
	AwaitV3(t, node)
	return node
}

// AwaitV3 returns the v3 key space of a member when it has a leader.
func AwaitV3(t *testing.T, node *cluster.Node) (space v3kv.Space) {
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

// SetKey writes through the backend and returns the index of the change.
func SetKey(t *testing.T, b httpapi.Backend, key, value string) uint64 {
	t.Helper()
	a, err := b.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return a.Event.Index
}

// OnGroups runs a test in simulated time through a gateway, on a member with one group and one with four.
// Under -short it runs once, with two.
func OnGroups(t *testing.T, test func(t *testing.T, b httpapi.Backend, address string)) {
	t.Helper()
	counts := []int{1, 4}
	if testing.Short() {
		counts = []int{2}
	}
	for _, groups := range counts {
		t.Run(fmt.Sprint(groups, " groups"), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Groups: groups})
				test(t, c.Nodes[0], ServeGateway(t, ServeMember(t, c, 0, httpapi.Config{})))
			})
		})
	}
}
