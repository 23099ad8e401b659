package cluster_test

import (
	"cmp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// isolate cuts one member off from all others.
func isolate(c *clustertest.Cluster, member int) {
	var others []*simtest.Host
	for i := range c.Nodes {
		if i != member {
			others = append(others, c.Host(i))
		}
	}
	simtest.Partition([]*simtest.Host{c.Host(member)}, others)
}

// Raft tries only one transfer in an election timeout, so the first choice must be right.
func TestHandOverSkipsAMemberThatCannotLead(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, row := range []struct{ fault, leader string }{
		{"stopped", "stops"}, {"cut off", "stops"}, {"stalled disk", "stops"}, {"stalled disk", "is removed"},
	} {
		t.Run(row.fault+", the leader "+row.leader, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 5})
				followers := []int{1, 2, 3, 4}
				slices.SortFunc(followers, func(a, b int) int { return cmp.Compare(c.Nodes[a].Status().ID, c.Nodes[b].Status().ID) })
				faulty, writer := followers[0], c.Nodes[followers[3]]
				write := func() {
					mustPut(t, writer, "/k", "v")
					nodetest.V3Put(t, nodetest.Space(t, writer), "k", "v", 0)
				}
				write()
				letLeadAll(t, c.Nodes[0])
				poll.Until(t, "m0 leads the meta group", c.Nodes[0].LeadMeta)
				time.Sleep(10 * time.Second) // a removal needs members that have been up for a while

				switch row.fault {
				case "stopped":
					c.Stop(faulty)
				case "cut off":
					isolate(c, faulty)
				case "stalled disk":
					defer c.Host(faulty).StallDisk()()
				}
				write()
				began := time.Now()
				if row.leader == "stops" {
					c.Stop(0)
				} else if err := writer.RemoveMember(t.Context(), c.Nodes[0].Status().ID); err != nil {
					t.Fatal(err)
				}
				write()
				if took := time.Since(began); took >= c.Config(0).ElectionTimeout {
					t.Errorf("the next writes were done after %v", took)
				}
			})
		})
	}
}

func TestSilenceBelowTheElectionTimeoutKeepsTheLeader(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		nodetest.Space(t, c.Nodes[0])
		for trial := range 15 { // each term has new draws
			leader := c.Nodes[trial%3]
			letLeadAll(t, leader)
			time.Sleep(time.Second + time.Duration(trial)*7*time.Millisecond)
			mustPut(t, leader, "/k", "v")
			before := leader.Status().Groups[0].Term
			isolate(c, trial%3)
			time.Sleep(c.Config(0).ElectionTimeout - time.Millisecond)
			if now := c.Nodes[(trial+1)%3].Status().Groups[0].Term; now != before {
				t.Fatalf("in trial %d the term went from %d to %d", trial, before, now)
			}
			simtest.Of(t).Heal()
		}
	})
}

// Member 1 responds first, and is stopped while it collects its votes.
func TestSuccessorThatStopsHandsOverAgain(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 5})
		letLeadAll(t, c.Nodes[0])
		time.Sleep(5 * time.Second)
		for far := 2; far < 5; far++ {
			for near := range 2 {
				c.Host(near).SetLink(c.Host(far), simtest.Link{Delay: 10 * time.Millisecond})
			}
		}
		var stopping sync.WaitGroup
		stopping.Go(func() { c.Stop(0) })
		time.Sleep(5 * time.Millisecond)
		c.Stop(1)
		stopping.Wait()
		began := time.Now()
		if mustPut(t, c.Nodes[2], "/k", "v"); time.Since(began) > c.Config(0).ElectionTimeout/2 {
			t.Errorf("the next write took %v", time.Since(began))
		}
	})
}
