package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

func TestRenewalsPassWritesOnASlowLink(t *testing.T) {
	t.Parallel()
	const leader, follower, third = 0, 1, 2
	for name, way := range map[string]struct{ writer, receiver int }{"to the follower": {leader, follower}, "to the leader": {follower, leader}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 3})
				h := newHolder(t, c.Nodes[follower])
				letLeadAll(t, c.Nodes[leader])

				const rate = 1 << 20
				bulk := store.Command{Op: store.OpCreate, Key: store.ParseKey("/bulk"), Value: strings.Repeat("x", 6*rate)}
				creates := func() uint64 { return c.Nodes[way.receiver].Status().Groups[0].Keys.CreateSuccess }
				before := creates()
				c.Host(way.writer).SetLink(c.Host(way.receiver), simtest.Link{BytesPerSecond: rate})
				ctx, leave := context.WithCancel(t.Context())
				var writer sync.WaitGroup
				defer writer.Wait()
				defer leave()
				writer.Go(func() { _, _ = c.Nodes[way.writer].Do(ctx, bulk, 0) })
				time.Sleep(100 * time.Millisecond) // the write is on the link
				h.keepRenewing(t, c.Nodes[third])
				if creates() != before {
					t.Error("the write has arrived before the last renewal")
				}
			})
		})
	}
}

// An idle leader does not announce itself, so the first entries must start that in time.
func TestLeaderStaysKnownWhenAnIdleLinkFills(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[0])
		time.Sleep(5 * time.Second)

		const rate = 1 << 20
		c.Host(0).SetLink(c.Host(1), simtest.Link{BytesPerSecond: rate})
		mustDo(t, c.Nodes[0], store.Command{Op: store.OpCreate, Key: store.ParseKey("/bulk"), Value: strings.Repeat("x", 6*rate)})
		for range 40 {
			time.Sleep(100 * time.Millisecond)
			if c.Nodes[1].Status().Groups[0].Leader == 0 || nodetest.Space(t, c.Nodes[1]).Leader() == 0 {
				t.Fatal("the follower has forgotten a leader")
			}
		}
		if c.Nodes[1].Status().Groups[0].Keys.CreateSuccess == c.Nodes[0].Status().Groups[0].Keys.CreateSuccess {
			t.Error("the link was not full all the time")
		}
	})
}

func TestStalledLeaderIsNotAnnounced(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		letLeadAll(t, c.Nodes[0])
		mustPut(t, c.Nodes[1], "/before", "")
		c.Host(0).StallDisk()
		ctx, leave := context.WithCancel(t.Context())
		var writer sync.WaitGroup
		writer.Go(func() { _, _ = c.Nodes[0].Do(ctx, withTTL("/stalled", 600, false), 0) })
		poll.Until(t, "there is no leader", func() bool { return c.Nodes[1].Status().Groups[0].Leader == 0 })
		leave()
		writer.Wait()
	})
}

// Raft sends the next append of 512 KiB only with a new entry, or when a heartbeat has had its response.
func TestMemberOfAnIdleClusterCatchesUpAtOnce(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for groups, link := range map[int]simtest.Link{1: {}, 4: {BytesPerSecond: 32 << 20, Delay: 5 * time.Millisecond}} {
		t.Run(fmt.Sprint(groups, " groups"), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				const writes = 80
				c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
				letLeadAll(t, c.Nodes[0])
				c.Stop(2)
				for i := range writes {
					mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), strings.Repeat("x", 300<<10))
				}
				c.Host(0).SetLink(c.Host(2), link)
				begun := time.Now()
				c.Restart(2)
				for i := range writes {
					if !exists(t, c.Nodes[2], fmt.Sprint("/k", i)) {
						t.Fatalf("key %d is missing", i)
					}
				}
				if took := time.Since(begun); took > 2*time.Second {
					t.Errorf("it has taken %v of simulated time", took)
				}
			})
		})
	}
}

// Of two survivors that stand within a round trip, each would vote for itself, and both would wait for a new timeout.
// Each group draws its own timeouts, so many groups make that likely.
func TestSurvivorsDoNotSplitTheirVotes(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, delay := range []time.Duration{time.Millisecond, 75 * time.Millisecond} { // four round trips, for connecting and asking, are less than a timeout
		t.Run(delay.String(), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 8})
				letLeadAll(t, c.Nodes[0])
				time.Sleep(time.Second) // all logs are equal
				before := c.Nodes[0].Status()
				c.Host(1).SetLink(c.Host(2), simtest.Link{Delay: delay})
				c.Host(2).SetLink(c.Host(1), simtest.Link{Delay: delay})
				simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
				for i, old := range before.Groups {
					var now cluster.GroupStatus
					poll.Until(t, "there is a new leader", func() bool {
						now = c.Nodes[1].Status().Groups[i]
						return now.Leader != 0 && now.Leader != before.ID
					})
					if now.Term != old.Term+1 {
						t.Errorf("group %d has needed %d elections", i, now.Term-old.Term)
					}
				}
			})
		})
	}
}

// Each write makes raft send the next append to a member that lags, however many are waiting for its link.
func TestCatchingUpOnASlowLinkAmidWrites(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, stopped := range map[string][]int{"beside a quorum": nil, "for the quorum": {1}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				const writes, size, rate = 120, 400 << 10, 4 << 20
				c := clustertest.Prepare(t, clustertest.Options{Members: 3})
				for i := range 3 {
					c.Config(i).MemoryLimit = 128 << 20 // the smallest queues
				}
				c.Restart(0, 1, 2)
				letLeadAll(t, c.Nodes[0])
				c.Stop(2)
				for range writes {
					mustPut(t, c.Nodes[0], "/large", strings.Repeat("x", size))
				}
				c.Host(0).SetLink(c.Host(2), simtest.Link{BytesPerSecond: rate})
				leader := c.Nodes[0]
				term, begun := leader.Status().Term, time.Now()

				ctx, leave := context.WithCancel(t.Context())
				var writers sync.WaitGroup
				writers.Go(func() {
					for ctx.Err() == nil {
						_, _ = leader.Do(ctx, withTTL("/small", 600, false), 0) // it waits while there is no quorum
						time.Sleep(4 * time.Millisecond)
					}
				})
				writers.Go(func() {
					time.Sleep(3 * time.Second)
					for _, i := range stopped {
						simtest.Partition([]*simtest.Host{c.Host(i)}, []*simtest.Host{c.Host(0), c.Host(2)})
					}
				})
				c.Restart(2)
				took, least := time.Since(begun), writes*size*time.Second/rate
				leave()
				writers.Wait()
				if !exists(t, c.Nodes[2], "/large") || took > least*4/3 || leader.Status().Term != term {
					t.Errorf("it has taken %v where the link needs %v, and %d elections", took, least, leader.Status().Term-term)
				}
			})
		})
	}
}
