package simulation

import (
	"context"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

var onlyAilment = flag.String("ailment", "", "the only ailments of TestMajority, separated by commas")

const (
	// sickTime exceeds the time for which a healthy member may fail.
	sickTime = harness.HealTimeout + 5*time.Second
	// A run of floodRun has a slow snapshot, which costs more than all else.
	floodRun           = 2 * time.Minute
	longestMajorityRun = 6 * time.Minute // its keys are never deleted

	storeBytes  = 24 << 20  // more than the buffers that a snapshot passes
	missedBytes = 64 << 20  // more than the log on a small disk keeps
	floodBytes  = 448 << 20 // more than a small disk has to spare
)

// ailments are the faults that strike one member or one link, and nothing else.
var ailments = []string{
	"nearly full disk", slowSnapshot, "stall disk", "freeze", "slow disk", "throttle", "delay",
	"isolate", "cut outgoing", "cut incoming", "stop", "vanish", "crash", "reject connections",
	"link cut", "link cut one way", "port closed", newConnections,
}

// slowSnapshot lets a member fall behind the log, and return on a narrow link while clients keep writing.
const slowSnapshot = "slow snapshot"

// TestMajority checks that while a majority of the voters is healthy and connected, it serves and keeps its history,
// whatever the others suffer. It also checks the converse: without that majority's disks nothing is acknowledged.
// And any member that keeps reporting ready must take writes.
func TestMajority(t *testing.T) {
	forShapes(t, "majority", majorityShape, func(n *nemesis) {
		ctx, deck, bytes := n.t.Context(), slices.Clone(ailments), int64(storeBytes)
		rest := deck[2:] // the first two are in every run that can afford them
		n.rng.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
		if *onlyAilment != "" {
			deck = strings.Split(*onlyAilment, ",")
		} else if *length < floodRun {
			deck = slices.Delete(deck, 1, 2)
		}
		if !slices.Contains(deck, slowSnapshot) {
			bytes = 0
		}
		clients, err := n.clients.NewMajority(ctx, bytes)
		must(n.t, err)
		for i, ailment := range deck {
			if i > 0 && n.run.Now() > min(*length, longestMajorityRun) {
				break
			}
			if _, ofLink := brokenLinks[ailment]; ofLink {
				n.breakLink(ctx, clients, ailment)
			} else {
				n.sicken(ctx, clients, ailment, deck)
			}
			if n.run.Report.Violated() {
				return
			}
		}
		n.stallQuorum(ctx, clients)
		for _, m := range n.seats {
			clients.CheckKept(ctx, m.ID)
		}
		requireCounts(n.run, []string{"visits of healthy members", "old revisions read", "keys compared with acknowledgements"})
	})
}

// majorityShape gives every third seed four voters. A cluster of three has as many while a member is replaced.
func majorityShape(seed uint64) harness.Shape {
	s := harness.DrawShape(seed)
	if seed%3 == 0 {
		for s.Voters = 4; len(s.Machines) < s.Voters; {
			s.Machines = append(s.Machines, harness.Machine{DiskBytes: harness.AmpleDisk})
		}
	}
	return s
}

// minority draws members that the quorum can do without, and at least one if there is any. Half of the draws begin
// with a leader. The first of the healthy members is a voter.
func (n *nemesis) minority() (sick []*seat, healthy []int) {
	first, spare := n.aim(), n.shape.Spare()
	for i := range n.seats {
		m, drawn := n.after(first, i), n.rng.IntN(2) == 0
		if votes := n.shape.Votes(m.ID); votes && spare == 0 || !drawn && len(sick) > 0 {
			healthy = append(healthy, m.ID)
		} else if sick = append(sick, m); votes {
			spare--
		}
	}
	slices.Sort(healthy)
	return sick, healthy
}

// sicken lets a minority suffer, and heals it. Its first member gets the ailment, and the others any of the deck.
func (n *nemesis) sicken(ctx context.Context, clients *workload.Majority, ailment string, deck []string) {
	sick, healthy := n.minority()
	stop := clients.Visit(ctx, healthy)
	defer stop()
	if ailment == slowSnapshot && len(sick) > 0 {
		for _, m := range sick {
			n.inject(faultNamed("isolate"), m)
		}
		clients.Overwrite(ctx, healthy[0], missedBytes)
		time.Sleep(sickTime)
		clients.Overwrite(ctx, healthy[0], missedBytes/2)
		for _, m := range sick {
			n.inject(fault{name: slowSnapshot, inject: narrow}, m)
		}
		begin := time.Now()
		time.Sleep(5 * time.Second)
		clients.Overwrite(ctx, healthy[0], floodBytes)
		// A receiver that was given up waits. Each pause is as long as all before it and the first together.
		n.patience = time.Since(begin) + 30*time.Second
		defer func() { n.patience = 0 }()
	} else {
		// A leader on a narrow link is a known exception (docs/reliability.md), and so is the member that may succeed it.
		exempt := *onlyAilment == "" && slices.ContainsFunc(sick, n.leadsAny)
		for _, m := range sick {
			if ailment == "throttle" && exempt && n.shape.Votes(m.ID) {
				n.run.Report.Count("leaders spared a narrow link", 1)
				ailment = "delay"
			}
			n.inject(faultNamed(ailment), m)
			other := deck[n.rng.IntN(len(deck))]
			if _, ofLink := brokenLinks[other]; !ofLink && other != slowSnapshot {
				ailment = other
			}
		}
	}
	time.Sleep(sickTime)
	stop()
	clients.CheckKept(ctx, healthy[0])
	defer clients.Visit(ctx, healthy)() // their return must do no harm either
	must(n.t, n.heal(ctx))
}

func (n *nemesis) leadsAny(m *seat) bool {
	s := n.node(m).Status()
	return s.Meta.Leader == s.ID || s.Added[0].Leader == s.ID || slices.ContainsFunc(s.Groups, func(g cluster.GroupStatus) bool { return g.Leader == s.ID })
}

func narrow(n *nemesis, m *seat) any {
	l := simtest.Link{BytesPerSecond: 75_000 << n.rng.IntN(3)}
	return n.link(m, l, l)
}

// stallQuorum stalls one disk more than the quorum can do without. A power cut now would lose every new write.
func (n *nemesis) stallQuorum(ctx context.Context, clients *workload.Majority) {
	for _, m := range n.seats { // in turn, because a stalled leader takes up only the first write
		time.Sleep(n.between(time.Second, 2*time.Second))
		for _, i := range n.rng.Perm(n.shape.Voters)[:n.shape.Spare()+1] {
			n.inject(faultNamed("stall disk"), n.seats[i])
		}
		clients.CheckUnsaved(ctx, m.ID)
		must(n.t, n.heal(ctx))
	}
}
