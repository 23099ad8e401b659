package simulation

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const ms = time.Millisecond

// aftermath is how long a request may hang after a fault is healed: a member gives up on it after 7 s.
const aftermath = 8 * time.Second

// fault is something that happens to the member m, and lasts until the cluster is healed.
type fault struct {
	name   string
	slow   bool                                   // it only slows m down, which must cost nobody a lease if m is dispensable
	alone  bool                                   // it needs the other members, so all earlier faults are healed first
	fits   func(s harness.Shape, member int) bool // whether the shape allows it; nil means always
	inject func(n *nemesis, m *seat) (detail any)
}

var faults = []fault{
	{name: "isolate", inject: func(n *nemesis, m *seat) any { return n.link(m, cut, cut) }},
	{name: "cut outgoing", inject: func(n *nemesis, m *seat) any { return n.link(m, cut, simtest.Link{}) }},
	{name: "cut incoming", inject: func(n *nemesis, m *seat) any { return n.link(m, simtest.Link{}, cut) }},
	{name: "cut one link", fits: hasPeers, inject: func(n *nemesis, m *seat) any {
		other := n.after(m, 1+n.rng.IntN(len(n.seats)-1))
		simtest.Partition(n.hosts(m), n.hosts(other))
		return "to " + other.Name
	}},
	{name: "split", fits: hasPeers, inject: func(n *nemesis, m *seat) any {
		all := append(n.hosts(m), n.others(m)...)
		simtest.Partition(all[:2], all[2:])
		return "with " + n.after(m, 1).Name
	}},
	{name: "cut off clients", inject: func(n *nemesis, m *seat) any {
		n.host(m).SetLink(n.world.Client, cut)
		if n.rng.IntN(2) == 0 {
			return "answers only"
		}
		n.world.Client.SetLink(n.host(m), cut)
		return "both ways"
	}},
	{name: "cut answers to the gateway", inject: func(n *nemesis, m *seat) any { // it repeats what has taken effect
		for _, other := range n.others(m) {
			other.SetLink(n.gatewayHost, cut)
		}
		return "from all others"
	}},
	{name: "stop the gateway", inject: func(n *nemesis, _ *seat) any { n.stopGateway(); return "" }},
	{name: "delay", slow: true, inject: func(n *nemesis, m *seat) any {
		l := simtest.Link{Delay: n.between(10*ms, 200*ms)}
		return n.link(m, l, l)
	}},
	{name: "throttle", inject: func(n *nemesis, m *seat) any {
		l := simtest.Link{BytesPerSecond: 2000 << n.rng.IntN(5)}
		return n.link(m, l, l)
	}},
	{name: "slow disk", slow: true, inject: func(n *nemesis, m *seat) any {
		d := n.between(20*ms, 1500*ms)
		n.host(m).SlowDisk(d)
		return d
	}},
	{name: "stall disk", slow: true, inject: func(n *nemesis, m *seat) any { n.host(m).StallDisk(); return "" }},
	{name: "nearly full disk", fits: dispensable, alone: true, inject: func(n *nemesis, m *seat) any { // it rejects writes, and does not stop
		free := int64(76+n.rng.IntN(16)) << 20
		m.disk.Leave(free)
		return fmt.Sprint(free>>20, " MiB free")
	}},
	{name: "freeze", inject: func(n *nemesis, m *seat) any { // as the others see it: its own timers go on
		n.host(m).StallDisk()
		simtest.Partition(n.hosts(m), append(n.others(m), n.world.Client, n.gatewayHost))
		return ""
	}},
	{name: "stop", inject: func(n *nemesis, m *seat) any { n.stop(m); return "" }},
	{name: "vanish", inject: func(n *nemesis, m *seat) any { // it cannot hand over what it leads
		n.link(m, cut, cut)
		n.stop(m)
		return ""
	}},
	{name: "crash", inject: func(n *nemesis, m *seat) any { // as the others see it: its files are those of a stop
		n.link(m, rejected, rejected)
		n.stop(m)
		return ""
	}},
	{name: "reject connections", inject: func(n *nemesis, m *seat) any { // the others take it for dead while it still serves
		return n.link(m, rejected, rejected)
	}},
	{name: "reject one link", fits: hasPeers, inject: func(n *nemesis, m *seat) any {
		other := n.after(m, 1+n.rng.IntN(len(n.seats)-1))
		simtest.SetLinks(n.hosts(m), n.hosts(other), rejected)
		return "to " + other.Name
	}},
	{name: "stop all", inject: func(n *nemesis, m *seat) any {
		n.world.Heal() // nobody waits for a stalled disk
		for i := range n.seats {
			n.stop(n.after(m, i))
		}
		return ""
	}},
	{name: "lose disk", fits: dispensable, alone: true, inject: func(n *nemesis, m *seat) any { n.wipe(m); return "" }},
	{name: "replace", alone: true, inject: func(n *nemesis, m *seat) any {
		l := simtest.Link{Delay: n.between(ms, 50*ms)}
		defer n.replace(m)
		return n.link(m, l, l)
	}},
}

func hasPeers(s harness.Shape, _ int) bool { return len(s.Machines) > 1 }

// dispensable reports whether there is a quorum without a member.
func dispensable(s harness.Shape, member int) bool { return !s.Votes(member) || s.Spare() > 0 }

func faultNamed(name string) fault { return faults[deckOf(name)[0]] }

var (
	cut      = simtest.Link{Cut: true}
	rejected = simtest.Link{Firewall: simtest.Reject}
)

// nemesis injects faults. What it draws does not depend on the state of the cluster.
type nemesis struct {
	*servers
	run     *harness.Run
	clients *workload.Driver // has the tokens
	rng     *rand.Rand
	deck    []int // the faults that are still to come before any comes again

	outages history.Stalls // when a holder may have lost its lease through no fault of the cluster
}

// deckOf returns a deck that begins a run with the named faults.
func deckOf(names ...string) (deck []int) {
	for _, name := range names {
		deck = append(deck, slices.IndexFunc(faults, func(f fault) bool { return f.name == name }))
	}
	return deck
}

// episode injects overlapping faults, each after up to gap, and heals them.
func (n *nemesis) episode(ctx context.Context, count int, gap time.Duration) error {
	begin, slow := n.run.Now(), count == 1
	for i := range count {
		if len(n.deck) == 0 {
			n.deck = n.rng.Perm(len(faults))
		}
		f := faults[n.deck[0]]
		n.deck = n.deck[1:]
		if f.alone && i > 0 {
			if err := n.heal(ctx); err != nil {
				return err
			}
		}
		m := n.aim()
		if f.fits != nil && !f.fits(n.shape, m.ID) {
			f = faultNamed("vanish")
		}
		slow = slow && f.slow && dispensable(n.shape, m.ID)
		n.inject(f, m)
		time.Sleep(n.between(gap/8, gap))
	}
	err := n.heal(ctx)
	if !slow {
		if last := len(n.outages) - 1; last >= 0 {
			begin = max(begin, n.outages[last].End)
		}
		n.outages = append(n.outages, history.Stall{Begin: begin, End: n.run.Now() + aftermath})
	}
	return err
}

// aim draws a member. Half of the time it is a leader.
func (n *nemesis) aim() *seat {
	m := n.seats[n.rng.IntN(len(n.seats))]
	if aim := n.rng.IntN(4); aim < 2 {
		return cmp.Or(n.leader(aim == 0), m)
	}
	return m
}

func (n *nemesis) inject(f fault, m *seat) {
	n.run.Logf("%s %s", f.name, m.Name) // first, in case it does not return
	if detail := fmt.Sprint(f.inject(n, m)); detail != "" {
		n.run.Logf("    %s", detail)
	}
	n.run.Report.CountFault(f.name)
}

func (n *nemesis) heal(ctx context.Context) error {
	n.run.Logf("heal")
	return n.Heal(ctx)
}

func (n *nemesis) between(low, high time.Duration) time.Duration {
	return harness.Between(n.rng, low, high).Truncate(ms)
}

// after returns the i-th seat after m, in a ring.
func (n *nemesis) after(m *seat, i int) *seat { return n.seats[(m.ID+i)%len(n.seats)] }

func (n *nemesis) hosts(m *seat) []*simtest.Host { return []*simtest.Host{n.host(m)} }

func (n *nemesis) others(m *seat) (all []*simtest.Host) {
	for i := 1; i < len(n.seats); i++ {
		all = append(all, n.host(n.after(m, i)))
	}
	return all
}

// link changes the ways between m and the other members, and describes them unless they are cut.
func (n *nemesis) link(m *seat, out, in simtest.Link) string {
	for _, other := range n.others(m) {
		n.host(m).SetLink(other, out)
		other.SetLink(n.host(m), in)
	}
	switch {
	case out.Delay > 0:
		return fmt.Sprint(out.Delay, " each way")
	case out.BytesPerSecond > 0:
		return fmt.Sprint(out.BytesPerSecond, " bytes a second")
	}
	return ""
}
