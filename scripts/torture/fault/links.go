package fault

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// LowBandwidth is 1 Mbit/s, in bytes per second.
const LowBandwidth = 125_000

// Network controls the links between the members. Its own methods are not safe for concurrent use.
type Network struct {
	*links.Net
	known int // number of members whose IDs the links know
}

// Attach routes the peer traffic of the cluster that will boot from c through n.
func (n *Network) Attach(run *harness.Run, c *procs.Config) {
	n.Net = links.New()
	c.Links = n.Net
	run.Defer(n.Close)
}

// LearnIDs tells the links the IDs of new members, by which they recognise a sender.
func (n *Network) LearnIDs(ctx context.Context, c *procs.Cluster) error {
	if n.known == len(c.AllMembers()) {
		return nil
	}
	ids, err := c.IDs(ctx)
	if err != nil {
		return err
	}
	n.AddNames(ids)
	if len(ids) == len(c.Members) {
		n.known = len(c.AllMembers())
	}
	return nil
}

// Flap applies and lifts layer in turn, each for a time in [low, high), until stop is called.
func (n *Network) Flap(layer links.Layer, low, high time.Duration, seed uint64) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	rng := rand.New(rand.NewPCG(seed, 1))
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			lift := n.AddLayer(layer)
			_ = harness.Sleep(ctx, harness.Between(rng, low, high))
			lift()
			_ = harness.Sleep(ctx, harness.Between(rng, low, high))
		}
	})
	return func() { cancel(); done.Wait() }
}

// Hits returns a counter that grows when a rule affects traffic on the links of l.
func (n *Network) Hits(l links.Layer) int64 {
	var sum int64
	for p := range l {
		sum += n.Counts(p).Affected()
	}
	return sum
}

// AwaitHit reports whether Hits rises above before within one second.
func (n *Network) AwaitHit(ctx context.Context, l links.Layer, before int64) bool {
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		if n.Hits(l) > before {
			return true
		}
		if harness.Sleep(ctx, 5*time.Millisecond) != nil {
			return false
		}
	}
	return false
}

// OneWay returns a layer that applies r to the traffic from some to others.
func OneWay(some, others []string, r links.Rule) links.Layer {
	l := links.Layer{}
	for _, a := range some {
		for _, b := range others {
			l[links.Pair{From: a, To: b}] = r
		}
	}
	return l
}

// BothWays returns a layer that applies r to all traffic between some and others.
func BothWays(some, others []string, r links.Rule) links.Layer {
	l := OneWay(some, others, r)
	for p := range OneWay(others, some, r) {
		l[p] = r
	}
	return l
}

// Ring returns a layer that applies r to all links except those between neighbours. With five
// members, each sees a different majority.
func Ring(all []string, r links.Rule) links.Layer {
	l := links.Layer{}
	for i, a := range all {
		for j, b := range all {
			if d := (j - i + len(all)) % len(all); d > 1 && d < len(all)-1 {
				l[links.Pair{From: a, To: b}] = r
			}
		}
	}
	return l
}

// RandomCut returns one of the rules that block all traffic, and its description.
func RandomCut(rng *rand.Rand) (links.Rule, string) {
	switch rng.IntN(5) {
	case 0, 1:
		return links.Rule{Drop: true}, "lost"
	case 2, 3:
		return links.Rule{Hold: true}, "held back"
	}
	return links.Rule{Reset: true}, "refused"
}

// Others returns the names of all members except the named one.
func Others(c *procs.Cluster, name string) []string { return without(names(c), name) }

func names(c *procs.Cluster) []string {
	var out []string
	for _, m := range c.Members {
		out = append(out, m.Name)
	}
	return out
}

func without(all []string, some ...string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(m string) bool { return slices.Contains(some, m) })
}
