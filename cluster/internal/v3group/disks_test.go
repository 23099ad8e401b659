package v3group_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Members 0 to 2 vote, and member 3 is a learner.
func TestOnlyAQuorumsNeedCompactsTheHistory(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	const size, nearlyFull = 256 << 20, 40 << 20
	for name, tc := range map[string]struct {
		full                            []int
		down, split, keepAll, compacted bool
	}{
		"a learner and a voter":             {full: []int{1, 3}},
		"another voter":                     {full: []int{0}},
		"two voters":                        {full: []int{1, 2}, compacted: true},
		"two voters that keep all":          {full: []int{1, 2}, keepAll: true},
		"a voter while another is down":     {full: []int{1}, down: true, compacted: true},
		"a voter that cannot reach another": {full: []int{1}, split: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c, logs := startThree(t, func(_ int, c *cluster.Config) { c.Retention.All = tc.keepAll })
				c.JoinLearner(0)
				s, leader := nodetest.Space(t, c.Nodes[0]), c.Nodes[0].Status().ID
				poll.Until(t, "member 0 leads", func() bool {
					for _, n := range c.Nodes[1:3] {
						_ = n.MoveLeader(t.Context(), leader)
					}
					return s.Leader() == leader
				})
				for range 8 {
					nodetest.V3Put(t, s, "k", strings.Repeat("x", 100<<10), 0)
				}
				if tc.down {
					c.Stop(2)
				}
				if tc.split {
					simtest.Partition([]*simtest.Host{c.Host(1)}, []*simtest.Host{c.Host(2)})
				}
				for _, i := range tc.full {
					simtest.NewDisk(t, c.Config(i).DataDir, size).Leave(nearlyFull)
				}
				time.Sleep(20 * time.Second)
				logged := slices.ContainsFunc(tc.full, func(i int) bool {
					return len(logs[0].With("compacted early", `"reason":"disk"`, fmt.Sprintf(`"askedBy":"%x"`, c.Nodes[i].Status().ID))) > 0
				})
				if got := nodetest.IsCompacted(t, s, 2); got != tc.compacted || logged != got {
					t.Errorf("compacted is %v, and logged is %v", got, logged)
				}
				if !tc.compacted && !tc.keepAll && len(logs[tc.full[0]].With("this member needs more disk space")) == 0 {
					t.Error("the member does not say why it stays full")
				}
			})
		})
	}
}

func TestHistoryLimitIsThatOfAMajority(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for small := 1; small <= 2; small++ {
		t.Run(fmt.Sprint(small, " small disks"), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c, logs := startThree(t, func(i int, c *cluster.Config) {
					if i < small {
						c.LeaderPriority = 1
						simtest.NewDisk(t, c.DataDir, 256<<20)
					}
				})
				s := nodetest.Space(t, c.Nodes[2])
				poll.Until(t, "a member with a small disk leads", func() bool {
					return slices.ContainsFunc(c.Nodes[:small], func(n *cluster.Node) bool { return n.Status().ID == s.Leader() })
				})
				for range 40 {
					nodetest.V3Put(t, s, "k", strings.Repeat("x", 1<<20), 0)
				}
				time.Sleep(5 * time.Second)
				if got := nodetest.IsCompacted(t, s, 2); got != (small == 2) {
					t.Errorf("compacted is %v: %v", got, logs[2].With("compacted early"))
				}
			})
		})
	}
}
