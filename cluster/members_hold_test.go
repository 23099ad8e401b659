package cluster_test

import (
	"fmt"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
)

// When the leaving member of two reports its own removal, the survivor is the only voter of every group.
func TestOwnRemovalHolds(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts several clusters")
	}
	for _, groups := range []int{1, 4} {
		t.Run(fmt.Sprint("groups=", groups), func(t *testing.T) {
			t.Parallel()
			c := clustertest.Start(t, clustertest.Options{Members: 2, Groups: groups})
			survivor, leaving := c.Nodes[0], c.Nodes[1]
			spaceOf(t, survivor)
			id := leaving.Status().ID
			if err := leaving.RemoveMember(t.Context(), id); err != nil {
				t.Fatal(err)
			}
			if votes, all := votesIn(survivor, id); votes != 0 {
				t.Fatalf("the removed member still votes in %d of %d groups", votes, all)
			}
			c.Stop(1)
			c.Stop(0)
			c.Restart(0)
			mustPut(t, c.Nodes[0], "/alone", "v")
		})
	}
}
