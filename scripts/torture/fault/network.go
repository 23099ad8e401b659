package fault

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// networkFaults partition the cluster, degrade links and break connections silently.
func networkFaults() family {
	n := &Network{}
	const ms = time.Millisecond
	return family{
		name: "network",
		possible: func(c *harness.Config) error {
			if c.Members < 3 {
				return fmt.Errorf("a cluster of %d has no majority to be cut off from", c.Members)
			}
			return nil
		},
		prepare: func(nem *Nemesis, c *procs.Config) error {
			n.Attach(nem.Run, c)
			nem.network = n
			return nil
		},
		kinds: []kind{
			{name: "isolate", weight: 6, low: 200 * ms, high: 5 * time.Second, inject: n.steady(planIsolate)},
			{name: "oneway", weight: 5, low: 200 * ms, high: 5 * time.Second, inject: n.steady(planOneWay)},
			{name: "partial", weight: 4, low: 200 * ms, high: 5 * time.Second, inject: n.steady(planPartial)},
			{name: "split", weight: 4, low: 200 * ms, high: 5 * time.Second, inject: n.steady(planSplit)},
			{name: "flap", weight: 3, low: 2 * time.Second, high: 6 * time.Second, inject: n.flapping(planIsolate, 200*ms, 500*ms)},
			{name: "slow", weight: 4, low: time.Second, high: 5 * time.Second, inject: n.steady(planSlow)},
			{name: "low-bandwidth", weight: 2, low: time.Second, high: 4 * time.Second, inject: n.steady(planLowBandwidth)},
			{name: "reset", weight: 3, low: time.Second, high: 3 * time.Second, inject: n.flapping(planReset, 20*ms, 200*ms)},
			{name: "half-open", weight: 3, inject: n.injectHalfOpen},
			{name: "vanish", weight: 3, low: 500 * ms, high: 4 * time.Second, inject: n.injectVanish},
		},
	}
}

// plan draws the links and rules of a network fault, and describes them for the log.
type plan func(context.Context, *Nemesis) (links.Layer, string)

// steady returns a fault that applies a plan until it is healed.
func (n *Network) steady(p plan) injectFunc {
	return func(ctx context.Context, nem *Nemesis) (healFunc, error) {
		if err := n.LearnIDs(ctx, nem.Cluster); err != nil {
			return nil, errSkipped
		}
		layer, description := p(ctx, nem)
		before := n.Hits(layer)
		lift := n.AddLayer(layer)
		if !n.AwaitHit(ctx, layer, before) {
			lift()
			return nil, errSkipped
		}
		nem.Logf("network: %s", description)
		return func(context.Context) error { lift(); return nil }, nil
	}
}

// flapping returns a fault that applies and lifts a plan in turn, each for a time in [low, high).
func (n *Network) flapping(p plan, low, high time.Duration) injectFunc {
	return func(ctx context.Context, nem *Nemesis) (healFunc, error) {
		if err := n.LearnIDs(ctx, nem.Cluster); err != nil {
			return nil, errSkipped
		}
		layer, description := p(ctx, nem)
		before := n.Hits(layer)
		stop := n.Flap(layer, low, high, nem.rng.Uint64())
		if !n.AwaitHit(ctx, layer, before) {
			stop()
			return nil, errSkipped
		}
		nem.Logf("network: on and off, %s", description)
		return func(context.Context) error { stop(); return nil }, nil
	}
}

// injectHalfOpen makes the connections between a member and one or all others half-open. There is
// nothing to heal: the members must notice and reconnect.
func (n *Network) injectHalfOpen(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if err := n.LearnIDs(ctx, nem.Cluster); err != nil {
		return nil, errSkipped
	}
	m := nem.leaderOrAny(ctx)
	others := Others(nem.Cluster, m)
	if nem.rng.IntN(2) == 0 {
		others = others[:1]
	}
	layer := BothWays([]string{m}, others, links.Rule{})
	before := n.Hits(layer)
	found := 0
	for _, other := range others {
		found += n.Orphan(m, other)
	}
	if found == 0 || !n.AwaitHit(ctx, layer, before) {
		return nil, errSkipped
	}
	nem.Logf("network: %d connections between %s and %v are half-open", found, m, others)
	return nil, nil
}

// injectVanish kills a member and hides that from the others: its connections are not closed, and
// new ones are not rejected.
func (n *Network) injectVanish(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if err := n.LearnIDs(ctx, nem.Cluster); err != nil {
		return nil, errSkipped
	}
	m, err := nem.reserve("vanish")
	if err != nil {
		return nil, err
	}
	layer := BothWays([]string{m.Name}, Others(nem.Cluster, m.Name), links.Rule{Drop: true})
	before := n.Hits(layer)
	lift := n.AddLayer(layer)
	if !n.AwaitHit(ctx, layer, before) {
		lift()
		nem.release(m)
		return nil, errSkipped
	}
	nem.Logf("network: %s vanishes", m.Name)
	if err := m.Kill(); err != nil {
		return nil, err
	}
	return func(context.Context) error {
		lift()
		nem.release(m)
		return m.Start()
	}, nil
}

func planIsolate(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	m := nem.leaderOrAny(ctx)
	r, how := RandomCut(nem.rng)
	return BothWays([]string{m}, Others(nem.Cluster, m), r), fmt.Sprintf("%s is cut off, bytes are %s", m, how)
}

func planOneWay(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	m := nem.leaderOrAny(ctx)
	others := nem.oneOrAll(Others(nem.Cluster, m))
	r, how := RandomCut(nem.rng)
	if nem.rng.IntN(2) == 0 {
		return OneWay([]string{m}, others, r), fmt.Sprintf("traffic from %s to %v is %s", m, others, how)
	}
	return OneWay(others, []string{m}, r), fmt.Sprintf("traffic from %v to %s is %s", others, m, how)
}

func planPartial(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	r, how := RandomCut(nem.rng)
	all := names(nem.Cluster)
	if len(all) >= 5 && nem.rng.IntN(2) == 0 {
		nem.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		return Ring(all, r), fmt.Sprintf("a ring of %s, else bytes are %s", strings.Join(all, "-"), how)
	}
	a := nem.leaderOrAny(ctx)
	others := without(all, a)
	b := others[nem.rng.IntN(len(others))]
	return BothWays([]string{a}, []string{b}, r), fmt.Sprintf("between %s and %s bytes are %s", a, b, how)
}

func planSplit(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	all := names(nem.Cluster)
	minority := []string{nem.leaderOrAny(ctx)}
	for others := without(all, minority...); 2*(len(minority)+1) < len(all); others = without(all, minority...) {
		minority = append(minority, others[nem.rng.IntN(len(others))])
	}
	r, how := RandomCut(nem.rng)
	return BothWays(minority, without(all, minority...), r), fmt.Sprintf("%v are a minority, bytes are %s", minority, how)
}

func planSlow(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	m := nem.leaderOrAny(ctx)
	others := nem.oneOrAll(Others(nem.Cluster, m))
	d := harness.Between(nem.rng, 50*time.Millisecond, time.Second)
	r := links.Rule{Delay: d, Jitter: harness.Between(nem.rng, 0, d)}
	about := fmt.Sprintf("%v ± %v", r.Delay.Round(time.Millisecond), r.Jitter.Round(time.Millisecond))
	if nem.rng.IntN(2) == 0 {
		return OneWay([]string{m}, others, r), fmt.Sprintf("%s from %s to %v", about, m, others)
	}
	return BothWays([]string{m}, others, r), fmt.Sprintf("%s between %s and %v", about, m, others)
}

func planLowBandwidth(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	m := nem.leaderOrAny(ctx)
	others := Others(nem.Cluster, m)
	return BothWays([]string{m}, others, links.Rule{Rate: LowBandwidth}), fmt.Sprintf("1 Mbit/s between %s and the others", m)
}

func planReset(ctx context.Context, nem *Nemesis) (links.Layer, string) {
	m := nem.leaderOrAny(ctx)
	others := nem.oneOrAll(Others(nem.Cluster, m))
	return BothWays([]string{m}, others, links.Rule{Reset: true}), fmt.Sprintf("connections between %s and %v are reset", m, others)
}

// leaderOrAny returns the name of the leader half of the time, and otherwise that of a random
// member.
func (nem *Nemesis) leaderOrAny(ctx context.Context) string {
	if nem.rng.IntN(2) == 0 {
		soon, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		defer cancel()
		if m, err := nem.Cluster.Leader(soon, nem.Config.Kind); err == nil {
			return m.Name
		}
	}
	all := nem.Cluster.Members
	return all[nem.rng.IntN(len(all))].Name
}

func (nem *Nemesis) oneOrAll(all []string) []string {
	if nem.rng.IntN(2) == 0 {
		return all
	}
	i := nem.rng.IntN(len(all))
	return all[i : i+1]
}
