package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	probesPerGroup = 2
	probeInterval  = 40 * time.Millisecond
	// ProbeTimeout is the request timeout of clients that measure availability.
	ProbeTimeout = 400 * time.Millisecond
)

// Span is a named interval on the clock of the run, such as the duration of a fault.
type Span struct {
	Name       string
	Begin, End time.Duration
}

// GapLimits are the longest allowed times without an acknowledged write.
type GapLimits struct {
	Cluster time.Duration // in all key groups at once
	Group   time.Duration // in a single key group
}

// AvailabilityProbe writes to each key group continuously and fails over at once. The gaps between
// its acknowledged writes show how long a group was unavailable.
type AvailabilityProbe struct {
	workers
	driver     *Driver
	begin, end time.Duration
}

// StartAvailabilityProbe starts an AvailabilityProbe.
func (d *Driver) StartAvailabilityProbe(ctx context.Context) *AvailabilityProbe {
	ctx, cancel := context.WithCancel(ctx)
	p := &AvailabilityProbe{driver: d, workers: workers{cancel: cancel}, begin: d.Now()}
	for i := range probesPerGroup * d.Config.Groups {
		c := d.NewClient(firstProbeID+i, i, false)
		c.Timeout = ProbeTimeout
		p.done.Go(func() {
			defer c.Close()
			key := fmt.Sprintf("%s/p%d", GroupDir(i%d.Config.Groups), i)
			for ctx.Err() == nil {
				wait := probeInterval
				if c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Set, Key: key}).Outcome != history.OK {
					wait = 10 * time.Millisecond
				}
				_ = harness.Sleep(ctx, wait)
			}
		})
	}
	return p
}

// Stop stops the probe. It may be called more than once.
func (p *AvailabilityProbe) Stop() {
	p.workers.Stop()
	if p.end == 0 {
		p.end = p.driver.Now()
	}
}

// Duration returns how long the probe ran. It must have stopped.
func (p *AvailabilityProbe) Duration() time.Duration { return p.end - p.begin }

// ReportGaps records the median and the worst gap during the spans of each name.
func (p *AvailabilityProbe) ReportGaps(spans []Span) {
	groups, all := p.acks()
	kinds := map[string][]float64{}
	for _, s := range spans {
		worst := time.Duration(0)
		for _, acks := range groups {
			worst = max(worst, check.WidestGap(acks, s.Begin, s.End))
		}
		kinds[s.Name] = append(kinds[s.Name], worst.Seconds())
		whole := check.WidestGap(all, s.Begin, s.End)
		kinds[s.Name+", all groups"] = append(kinds[s.Name+", all groups"], whole.Seconds())
		p.driver.Logf("%s from %.1f s to %.1f s: %.0f ms without writes in a group, %.0f ms in all",
			s.Name, s.Begin.Seconds(), s.End.Seconds(), 1e3*worst.Seconds(), 1e3*whole.Seconds())
	}
	for _, s := range spans {
		for _, what := range []string{s.Name, s.Name + ", all groups"} {
			if times := kinds[what]; times != nil {
				slices.Sort(times)
				p.driver.Report.SetFigure("gap of "+what+", median s", times[len(times)/2])
				p.driver.Report.SetFigure("gap of "+what+", worst s", times[len(times)-1])
				delete(kinds, what)
			}
		}
	}
}

// CheckGaps records gaps above the limits as violations. It ignores the outages, during which the
// scenario had stopped all members. The probe must have stopped.
func (p *AvailabilityProbe) CheckGaps(limits GapLimits, outages []Span) {
	groups, all := p.acks()
	begin := p.begin
	for _, s := range slices.Concat(outages, []Span{{Begin: p.end}}) {
		p.driver.Report.Violate(groupGaps(groups, begin, s.Begin, limits.Group)...)
		if gap := check.WidestGap(all, begin, s.Begin); gap > limits.Cluster {
			p.driver.Report.Violatef("gap", "no key group took a write for %v", gap.Round(time.Millisecond))
		}
		begin = s.End
	}
}

// acks returns the sorted times of the acknowledged writes, per group and overall.
func (p *AvailabilityProbe) acks() (groups [][]time.Duration, all []time.Duration) {
	for g := range p.driver.Config.Groups {
		var of []time.Duration
		for _, op := range p.driver.History.Ops() {
			if op.Client >= firstProbeID && op.Client < beginMarkerID && op.Outcome == history.OK && strings.HasPrefix(op.Key, GroupDir(g)+"/") {
				of = append(of, op.Return)
			}
		}
		slices.Sort(of)
		groups, all = append(groups, of), append(all, of...)
	}
	slices.Sort(all)
	return groups, all
}

// groupGaps returns a violation for each group with a gap above limit between begin and end.
func groupGaps(groups [][]time.Duration, begin, end, limit time.Duration) []check.Violation {
	var out []check.Violation
	for g, acks := range groups {
		if gap := check.WidestGap(acks, begin, end); gap > limit {
			out = append(out, check.Violation{Check: "gap", Detail: fmt.Sprintf("group %d took no write for %v", g, gap.Round(time.Millisecond))})
		}
	}
	return out
}

func (d *Driver) tryWrite(ctx context.Context, m *procs.Member) *history.Op {
	c := d.OneOffClient(m)
	defer c.Close()
	return c.Do(ctx, &history.Op{Kind: history.Set, Key: "/dir0/space"})
}

// AcceptsWrites reports whether one write through m succeeds.
func (d *Driver) AcceptsWrites(ctx context.Context, m *procs.Member) bool {
	return d.tryWrite(ctx, m).Outcome == history.OK
}

// RejectsWrites reports whether m rejects a write with the error for a full disk.
func (d *Driver) RejectsWrites(ctx context.Context, m *procs.Member) bool {
	op := d.tryWrite(ctx, m)
	return op.Outcome == history.Fail && op.Code == apiclient.CodeRaftInternal
}
