package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The founder returns with a copy from before the others joined, and takes writes while they are down.
func TestCopyOfTheOnlyVoterHarmsNobody(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	t.Run("alone", func(t *testing.T) { testCopyOfTheOnlyVoter(t, false) })
	t.Run("with a learner", func(t *testing.T) { testCopyOfTheOnlyVoter(t, true) })
}

func testCopyOfTheOnlyVoter(t *testing.T, withLearner bool) {
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Config(0).InitialCluster = nil
		c.Restart(0)
		if withLearner {
			if _, err := c.Nodes[0].AddLearner(t.Context(), c.Config(1).AdvertisePeerURLs); err != nil {
				t.Fatal(err)
			}
			c.Restart(1)
			c.Stop(1)
		}
		c.Stop(0)
		old := c.CopyData(0)
		c.Restart(0, 1, 2)
		if withLearner {
			poll.Until(t, "m1 is promoted", func() bool { return c.Nodes[0].PromoteMember(t.Context(), c.Nodes[1].Status().ID) == nil })
		}
		c.Stop(2)
		mustPut(t, c.Nodes[1], "/good", "v")
		c.Stop(1)
		c.Stop(0)

		c.PutData(0, old)
		c.Restart(0)
		for i := range 20 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/alone/", i), "v")
		}
		one := begin(t, c, 1)
		if got := failureOf(c.Nodes[0]); got != "" {
			t.Fatalf("one member's word stops it: %s", got)
		}
		one.stop()
		c.Restart(1, 2)
		if got := failureOf(c.Nodes[0]); !strings.Contains(got, "from before member") {
			t.Fatalf("beside a quorum it fails with %q", got)
		}
		c.Stop(0)
		c.PutData(0, "")
		c.Restart(0)
		time.Sleep(time.Second)
		for i, n := range c.Nodes {
			if !exists(t, n, "/good") || exists(t, n, "/alone") {
				t.Errorf("m%d has a part of the copy's past", i)
			}
		}
	})
}
