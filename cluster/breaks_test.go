package cluster_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const (
	shortBreak = 300 * time.Millisecond
	// breakSlack is how much longer than a break a request may take: the pause between two dials, and some hops.
	breakSlack = 150 * time.Millisecond
)

func TestRequestsResumeAfterAShortBreak(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, ways := range map[string]struct{ toLeader, fromLeader simtest.Link }{
		"both ways":       {rejected, rejected},
		"to the leader":   {toLeader: rejected},
		"from the leader": {fromLeader: rejected},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := startLed(t, clustertest.Options{Members: 3})
				for _, length := range []time.Duration{0, shortBreak - 40*time.Millisecond, shortBreak + 10*time.Millisecond} {
					expectStalls(t, length+breakSlack, c.Nodes[1:2], func() {
						c.Host(1).SetLink(c.Host(0), ways.toLeader)
						c.Host(0).SetLink(c.Host(1), ways.fromLeader)
						time.Sleep(length)
						simtest.Of(t).Heal()
					})
				}
			})
		})
	}
}

// The removal is lost, its first copy is applied, and its second copy finds no such member.
func TestRemovalThatIsSentThreeTimes(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		member, err := c.Nodes[1].AddMember(t.Context(), []string{"http://" + simtest.Of(t).NewHost().FreeAddress()})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		c.Host(1).SetLink(c.Host(0), simtest.Link{Delay: 20 * time.Millisecond})
		removed := make(chan error, 1)
		go func() { removed <- c.Nodes[1].RemoveMember(t.Context(), member.ID) }()
		time.Sleep(30 * time.Millisecond) // after its ReadIndex
		resume := c.Host(1).StallDisk()
		for range 2 {
			c.Host(1).SetLink(c.Host(0), rejected)
			c.Host(1).SetLink(c.Host(0), simtest.Link{})
			time.Sleep(150 * time.Millisecond)
		}
		resume()
		if err := <-removed; err != nil {
			t.Error(err)
		}
	})
}

func TestBrokenLinkStallsNoOtherFollower(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLed(t, clustertest.Options{Members: 3})
		expectStalls(t, 20*time.Millisecond, c.Nodes[2:], func() {
			simtest.SetLinks([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1)}, rejected)
			time.Sleep(3 * time.Second)
			simtest.Of(t).Heal()
			time.Sleep(3 * time.Second)
		})
	})
}
