package scenario

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const (
	// partitionTime is how long a shape lasts. A minority shape lasts until the member has rejected
	// all requests.
	partitionTime = 3 * time.Second
	// rejectionTimeout is the server's request timeout (docs/internals/v2-contract.md §3.2) plus some slack.
	rejectionTimeout = 7*time.Second + time.Second
	// maxTermGrowth allows for one election and one split vote.
	maxTermGrowth = 2
)

// partition applies one network fault at a time, so that the effect of each can be measured.
type partition struct {
	common
	rounds        int
	shapes        string
	plainAsQuorum bool
}

func newPartition() *partition {
	return &partition{
		common: common{
			name:    "partition",
			summary: "apply each shape of partition and bad link in turn; the majority must keep serving",
			Config:  harness.Config{Members: 3, Groups: 1, SnapshotCount: 50},
		},
		rounds: 2,
		shapes: shapeNames(),
	}
}

func (s *partition) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "rounds of each shape")
	f.StringVar(&s.shapes, "shapes", s.shapes, "comma-separated shapes; ring and split need five members")
	f.BoolVar(&s.plainAsQuorum, "plain-as-quorum", s.plainAsQuorum, plainAsQuorumHelp)
}

// shape is one kind of network fault around a member.
type shape struct {
	name        string
	follower    bool // the member is a follower instead of the leader
	minMembers  int  // smaller clusters skip the shape
	minority    bool // the member has no quorum and must acknowledge nothing
	oneElection bool // terms may grow by maxTermGrowth at most
	// apply injects the fault around m. off heals it, and is nil if there is nothing to heal.
	apply func(r *partitionRun, m string, others []string) (off func())
}

func shapes() []shape {
	whole := func(r *partitionRun, m string, others []string) func() {
		return r.AddLayer(fault.BothWays([]string{m}, others, r.randomCut()))
	}
	return []shape{
		{name: "isolate-leader", minority: true, oneElection: true, apply: whole},
		{name: "isolate-follower", follower: true, minority: true, oneElection: true, apply: whole},
		{name: "mute", oneElection: true, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.OneWay([]string{m}, others, r.randomCut()))
		}},
		{name: "deaf", oneElection: true, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.OneWay(others, []string{m}, r.randomCut()))
		}},
		{name: "deaf-follower", follower: true, oneElection: true, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.OneWay(others, []string{m}, r.randomCut()))
		}},
		{name: "partial", oneElection: true, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.BothWays([]string{m}, others[:1], r.randomCut()))
		}},
		{name: "split", minMembers: 5, oneElection: true, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.BothWays([]string{m, others[0]}, others[1:], r.randomCut()))
		}},
		{name: "ring", minMembers: 5, apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.Ring(append([]string{m}, others...), r.randomCut()))
		}},
		{name: "flap", apply: func(r *partitionRun, m string, others []string) func() {
			l := fault.BothWays([]string{m}, others, r.randomCut())
			return r.Flap(l, 200*time.Millisecond, 500*time.Millisecond, r.rng.Uint64())
		}},
		{name: "slow", apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.BothWays([]string{m}, others, links.Rule{Delay: 200 * time.Millisecond, Jitter: 150 * time.Millisecond}))
		}},
		{name: "low-bandwidth", apply: func(r *partitionRun, m string, others []string) func() {
			return r.AddLayer(fault.BothWays([]string{m}, others, links.Rule{Rate: fault.LowBandwidth}))
		}},
		{name: "reset", apply: func(r *partitionRun, m string, others []string) func() {
			l := fault.BothWays([]string{m}, others, links.Rule{Reset: true})
			return r.Flap(l, 20*time.Millisecond, 200*time.Millisecond, r.rng.Uint64())
		}},
		{name: "half-open", apply: func(r *partitionRun, m string, others []string) func() {
			for _, other := range others {
				r.Orphan(m, other)
			}
			return nil
		}},
	}
}

func shapeNames() string {
	var out []string
	for _, sh := range shapes() {
		out = append(out, sh.name)
	}
	return strings.Join(append(out, snapshotShape), ",")
}

type partitionRun struct {
	*harness.Run
	fault.Network
	clients     *workload.Driver
	clientCount int
	rng         *rand.Rand
	spans       []workload.Span      // one for each round
	samples     map[string][]float64 // by name of the figure
	order       []string             // keys of samples, in order of first use
}

func (s *partition) execute(ctx context.Context, run *harness.Run) error {
	clients := workload.NewDriver(run)
	clients.Mutations.PlainAsQuorum = s.plainAsQuorum
	r := &partitionRun{Run: run, clients: clients, rng: run.Rand(1 << 35), samples: map[string][]float64{}}
	c := run.Config.Cluster()
	r.Attach(run, &c)
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	watchers, err := clients.StartRootWatchers(ctx, run.Config.Kind == procs.Witan)
	if err != nil {
		return err
	}
	clients.StartV3(ctx, 20)
	p := clients.StartAvailabilityProbe(ctx)
	defer p.Stop()
	asked := strings.Split(s.shapes, ",")
	for range s.rounds {
		for _, sh := range shapes() {
			if !slices.Contains(asked, sh.name) || sh.minMembers > run.Config.Members {
				continue
			}
			if err := r.round(ctx, &sh); err != nil {
				return err
			}
		}
	}
	p.Stop()
	p.ReportGaps(r.spans)
	p.CheckGaps(workload.GapLimits{Cluster: harness.HealTimeout, Group: harness.HealTimeout}, nil)
	r.reportSamples()
	if slices.Contains(asked, snapshotShape) {
		late, err := r.snapshotRound(ctx)
		if err != nil {
			return err
		}
		watchers = append(watchers, late...)
	}
	return clients.Check(ctx, watchers, 0)
}

// round applies one shape, heals it and measures the recovery.
func (r *partitionRun) round(ctx context.Context, sh *shape) error {
	if err := r.LearnIDs(ctx, r.Cluster); err != nil {
		return err
	}
	m, others, err := r.pickMember(ctx, sh.follower)
	if err != nil {
		return err
	}
	terms := r.terms(ctx)
	around := fault.BothWays([]string{m.Name}, others, links.Rule{})
	before := r.Hits(around)
	begin := r.Now()
	off := sh.apply(r, m.Name, others)
	r.Logf("%s: %s", sh.name, m.Name)
	if !r.AwaitHit(ctx, around, before) {
		r.Report.MarkInconclusive("%s of %s affected no traffic", sh.name, m.Name)
	}
	r.Report.CountFault(sh.name)
	if sh.minority {
		r.checkRejects(ctx, sh, m)
	} else if err := harness.Sleep(ctx, partitionTime); err != nil {
		return err
	}
	healed := r.Now()
	if off != nil {
		off()
	}
	if err := r.awaitServing(ctx, sh.name, m, healed); err != nil {
		return err
	}
	if err := harness.Sleep(ctx, time.Second); err != nil { // time for a disruptive election
		return err
	}
	r.spans = append(r.spans, workload.Span{Name: sh.name, Begin: begin, End: r.Now()})
	r.checkTermGrowth(sh, terms, r.terms(ctx))
	return nil
}

func (r *partitionRun) randomCut() links.Rule {
	rule, _ := fault.RandomCut(r.rng)
	return rule
}

// pickMember returns the leader or a random follower, and the names of the other members in random
// order.
func (r *partitionRun) pickMember(ctx context.Context, follower bool) (*procs.Member, []string, error) {
	soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	m, err := r.Cluster.Leader(soon, r.Config.Kind)
	if err != nil {
		return nil, nil, r.NotHealed(ctx, err)
	}
	if follower {
		m = r.Cluster.Members[(m.ID+1+r.rng.IntN(len(r.Cluster.Members)-1))%len(r.Cluster.Members)]
	}
	others := fault.Others(r.Cluster, m.Name)
	r.rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return m, others, nil
}

// client returns a new client pinned to m.
func (r *partitionRun) client(m *procs.Member, timeout time.Duration) *workload.Client {
	r.clientCount++
	c := r.clients.NewClient(workload.FirstScenarioID+r.clientCount, m.ID, true)
	c.Timeout = timeout
	return c
}

// checkRejects sends writes and quorum reads to a member without a quorum. It must answer each with
// an error in time.
func (r *partitionRun) checkRejects(ctx context.Context, sh *shape, m *procs.Member) {
	asked := make(chan *history.Op)
	kinds := []history.Kind{history.Set, history.QuorumGet, history.Create, history.Delete}
	n := 0
	for g := range r.Config.Groups {
		for _, kind := range kinds {
			n++
			c := r.client(m, rejectionTimeout+time.Second)
			go func() {
				defer c.Close()
				asked <- c.Do(ctx, &history.Op{Kind: kind, Key: fmt.Sprintf("%s/cut%d", workload.GroupDir(g), c.ID)})
			}()
		}
	}
	for range n {
		op := <-asked
		took := op.Return - op.Call
		if op.Return == history.Never { // a write whose outcome is not known
			took = r.Now() - op.Call
		}
		r.Report.Count("asked while cut off", 1)
		r.Report.MaxFigure("refusal of who is cut off, worst s", took.Seconds())
		switch {
		case op.Outcome == history.OK, op.Outcome == history.Fail && op.Code > 0:
			r.Report.Violatef("cut-off", "%s: %s has no quorum and answered %s", sh.name, m.Name, op)
		case took > rejectionTimeout:
			r.Report.Violatef("cut-off", "%s: %s did not say within %v that it has no quorum: %s",
				sh.name, m.Name, rejectionTimeout, op)
		}
	}
}

// awaitServing waits until every group serves writes and quorum reads, first through another member
// and then through m, and records both times.
func (r *partitionRun) awaitServing(ctx context.Context, what string, m *procs.Member, healed time.Duration) error {
	other := r.Cluster.Members[(m.ID+1)%len(r.Cluster.Members)]
	for _, at := range []struct {
		m    *procs.Member
		name string
	}{{other, "until all groups commit"}, {m, "until the member serves"}} {
		c := r.client(at.m, workload.ProbeTimeout)
		defer c.Close()
		for g := range r.Config.Groups {
			if _, err := c.SetWithRetry(ctx, fmt.Sprintf("%s/healed", workload.GroupDir(g)), harness.HealTimeout); err != nil {
				return r.NotHealed(ctx, fmt.Errorf("after %s, through %s: %w", what, at.m.Name, err))
			}
			op := &history.Op{Outcome: history.Unknown}
			for begin := r.Now(); op.Outcome != history.OK; {
				op = c.Do(ctx, &history.Op{Kind: history.QuorumGet, Key: fmt.Sprintf("%s/healed", workload.GroupDir(g))})
				if r.Now()-begin > harness.HealTimeout {
					return r.NotHealed(ctx, fmt.Errorf("after %s, no quorum read through %s: %s", what, at.m.Name, op.Err))
				}
			}
		}
		r.addSample(what+": "+at.name, (r.Now() - healed).Seconds())
	}
	return nil
}

// terms returns the highest term that any member knows for each group.
func (r *partitionRun) terms(ctx context.Context) []uint64 {
	out := make([]uint64, r.Config.Groups)
	for _, m := range r.Cluster.Members {
		terms, err := m.Terms(ctx)
		if err != nil {
			r.Logf("terms: %v", err)
			continue
		}
		for g := range min(len(out), len(terms)) {
			out[g] = max(out[g], terms[g])
		}
	}
	return out
}

func (r *partitionRun) checkTermGrowth(sh *shape, before, after []uint64) {
	var most uint64
	for g := range after {
		most = max(most, after[g]-before[g])
	}
	r.addSample(sh.name+": terms", float64(most))
	if sh.oneElection && most > maxTermGrowth {
		r.Report.Violatef("terms", "%s raised the terms from %v to %v", sh.name, before, after)
	}
}

func (r *partitionRun) addSample(name string, value float64) {
	if r.samples[name] == nil {
		r.order = append(r.order, name)
	}
	r.samples[name] = append(r.samples[name], value)
}

func (r *partitionRun) reportSamples() {
	for _, name := range r.order {
		values := r.samples[name]
		slices.Sort(values)
		unit := " s"
		if strings.HasSuffix(name, "terms") {
			unit = ""
		}
		r.Report.SetFigure(name+", median"+unit, values[len(values)/2])
		r.Report.SetFigure(name+", worst"+unit, values[len(values)-1])
	}
}
