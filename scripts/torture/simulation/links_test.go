package simulation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// quietTime is longer than any connection is kept only because it was used.
const quietTime = 65 * time.Second

// brokenLinks are the ailments of TestMajority that strike the link between two members: the way there, and the way back.
var brokenLinks = map[string][2]simtest.Link{
	"link cut":         {cut, cut},
	"link cut one way": {cut, {}},
	"port closed":      {{Firewall: simtest.DropAll}, {}},
	newConnections:     {{Firewall: simtest.DropNew}, {Firewall: simtest.DropNew}},
}

// newConnections lets only the open connections work, as a new firewall rule or an outage of DNS does.
const newConnections = "no new connections"

// breakLink breaks one link, changes users and members meanwhile, and heals it. Either end may fail, but not both.
func (n *nemesis) breakLink(ctx context.Context, clients *workload.Majority, ailment string) {
	if len(n.seats) == 1 { // it has no link
		defer clients.Visit(ctx, []int{0})()
		time.Sleep(sickTime)
		return
	}
	if ailment == newConnections {
		time.Sleep(quietTime)
	} else if n.shape.Spare() > 0 { // each group elects a leader of its own, and the link may break before they gather
		n.inject(faultNamed("isolate"), cmp.Or(n.leader(true), n.seats[0]))
		time.Sleep(3 * time.Second)
		must(n.t, n.heal(ctx))
		time.Sleep(n.between(0, 4*time.Second) * time.Duration(n.rng.IntN(2)))
	}
	a, b := n.drawLink()
	var healthy, ends []int
	for _, m := range n.seats {
		if ailment == newConnections || m != a && m != b {
			healthy = append(healthy, m.ID)
		} else {
			ends = append(ends, m.ID)
		}
	}
	if ailment != newConnections && n.shape.Voters == 2 && n.shape.Votes(a.ID) && n.shape.Votes(b.ID) {
		healthy, ends = nil, nil // the quorum needs this link
	}
	stop := clients.Visit(ctx, healthy, ends...)
	defer stop()
	n.inject(fault{name: ailment, inject: func(*nemesis, *seat) any {
		n.host(a).SetLink(n.host(b), brokenLinks[ailment][0])
		n.host(b).SetLink(n.host(a), brokenLinks[ailment][1])
		return "to " + b.Name
	}}, a)
	time.Sleep(n.between(time.Second, 5*time.Second))
	if len(healthy) > 0 {
		clients.Administer(ctx, healthy[n.rng.IntN(len(healthy))], "https://"+n.world.NewHost().FreeAddress())
	}
	time.Sleep(sickTime)
	stop()
	if ailment == newConnections && !n.run.Report.Violated() {
		n.loseThird(ctx, clients, a, b)
	}
	must(n.t, n.heal(ctx))
}

// drawLink draws two members. Mostly they are leaders, as far as there are two.
func (n *nemesis) drawLink() (a, b *seat) {
	seats := slices.Clone(n.seats)
	n.rng.Shuffle(len(seats), func(i, j int) { seats[i], seats[j] = seats[j], seats[i] })
	if n.rng.IntN(4) > 0 {
		var leaders, followers []*seat
		for _, m := range seats {
			if n.leadsAny(m) {
				leaders = append(leaders, m)
			} else {
				followers = append(followers, m)
			}
		}
		seats = slices.Concat(leaders, followers)
	}
	first := n.rng.IntN(2)
	return seats[first], seats[1-first]
}

// loseThird stops a voter other than a and b, the leader if it can, so that the rest needs the link between those two.
func (n *nemesis) loseThird(ctx context.Context, clients *workload.Majority, a, b *seat) {
	if n.shape.Spare() == 0 {
		return
	}
	lost := n.leader(true)
	for i := 0; lost == nil || lost == a || lost == b; i++ {
		lost = n.seats[i]
	}
	var healthy []int
	for _, m := range n.seats {
		if m != lost {
			healthy = append(healthy, m.ID)
		}
	}
	defer clients.Visit(ctx, healthy)()
	n.inject(faultNamed([]string{"stop", "vanish"}[n.rng.IntN(2)]), lost)
	time.Sleep(sickTime)
}
