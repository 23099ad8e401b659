package cluster_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestFlappingLinkStopsMovingLeaders(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 4})
		flap := func() (leaders []uint64, terms uint64) {
			simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1)})
			time.Sleep(8 * time.Second)
			simtest.Of(t).Heal()
			time.Sleep(12 * time.Second)
			return leadersAndTerms(c.Nodes[2])
		}
		time.Sleep(16 * time.Second) // until the leaders are spread
		if leaders, _ := flap(); len(leaders) != 3 {
			t.Errorf("after a single failure, only %x lead", leaders)
		}
		flap()
		_, before := flap() // by now, one end of the link has given its groups away twice
		if _, after := flap(); after != before {
			t.Errorf("the fourth failure has moved %d leaders", after-before)
		}

		// The back-off must not cost availability when only the two ends are left.
		c.Stop(2)
		writeThrough(t, c.Nodes...)
	})
}
