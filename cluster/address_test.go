package cluster_test

import (
	"slices"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func wantStoredURLs(t *testing.T, n *cluster.Node, want []string) {
	t.Helper()
	self := n.Status().ID
	if !slices.ContainsFunc(n.Members(), func(m cluster.Member) bool { return m.ID == self && slices.Equal(m.PeerURLs, want) }) {
		t.Fatalf("member %d is not at %s: %v", self, want, n.Members())
	}
}

func TestJoinOnlyStoresANewAddress(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		for i := range c.Nodes {
			c.Stop(i)
			urls := c.Move(i)
			c.Restart(i)
			wantStoredURLs(t, c.Nodes[i], urls)
		}

		t.Log("all move at once")
		for i := range c.Nodes {
			c.Stop(i)
			c.Move(i)
		}
		joinAll(c, 0, 1, 2)
		c.Restart(0, 1, 2)
		for i, n := range c.Nodes {
			wantStoredURLs(t, n, c.Config(i).AdvertisePeerURLs)
		}
		mustPut(t, c.Nodes[0], "/k", "v")
	})
}

func TestJoinOnlyKeepsTheStoredAddress(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 4)
		c.Restart(0, 1, 2)
		stored := c.Config(1).AdvertisePeerURLs

		t.Log("nothing listens at the new address")
		c.Stop(1)
		c.Config(1).AdvertisePeerURLs = []string{"http://" + c.Host(1).FreeAddress()}
		c.Restart(1)
		wantStoredURLs(t, c.Nodes[1], stored)

		t.Log("a copy, whose last address is wrong, starts beside the member")
		c.Stop(1)
		c.PutData(3, c.CopyData(1))
		c.Config(1).AdvertisePeerURLs = stored
		c.Restart(1)
		c.Config(3).InitialCluster = nil
		stray := begin(t, c, 3)
		stray.waits(stray.log, "do not match its stored peer URLs")
		stray.stop()
		joinAll(c, 3)
		begin(t, c, 3).failsWith("runs already")
		mustPut(t, c.Nodes[1], "/k", "v")
		wantStoredURLs(t, c.Nodes[1], stored)

		t.Log("two members start on each other's directories")
		c.Stop(1)
		c.Stop(2)
		c.Config(1).DataDir, c.Config(2).DataDir = c.Config(2).DataDir, c.Config(1).DataDir
		swapped := begin(t, c, 1)
		c.Restart(2)
		swapped.serves()
		poll.Until(t, "the log names the conflict", func() bool { return len(swapped.log.With("belongs to another member")) > 0 })
		wantStoredURLs(t, c.Nodes[2], stored)
	})
}

func TestOriginalStartsAfterItsCopyHasMoved(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 4)
		c.Restart(0, 1, 2)
		c.Stop(1)
		c.PutData(3, c.CopyData(1))
		c.Restart(3)
		begin(t, c, 1).failsWith("runs already")
	})
}
