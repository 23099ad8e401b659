package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// tipSlack is how far a chain may end before a broken one, and still stand in for Latest. Members save
// their pieces at different times.
const tipSlack = 5 * time.Second

// lookAheadTimeout limits how long the search for Replayed.Next waits for the target.
const lookAheadTimeout = 3 * time.Second

// Replayed is the result of Reader.Replay.
type Replayed struct {
	Chain
	History  string    // as Reader.Founding selects it
	Since    time.Time // of the oldest file of that history
	At       time.Time // never Latest
	Entries  int       // the records that were read after the base
	Index    uint64    // of v2
	Revision int64     // of v3
	Next     *Change   // the first change within Reader.LookAhead after At, unless At is the exact time of a record
}

// Replay writes a backup of the cluster as it was at a moment, or at Latest. If a file is unusable, it tries older
// bases and other members' chains, and warns. It writes nothing until a replay has reached the moment.
func (r *Reader) Replay(ctx context.Context, at time.Time, w io.Writer) (Replayed, error) {
	f, err := r.chooseFounding(Span{at, at})
	if err != nil {
		return Replayed{}, err
	}
	// Older bases matter only after a failure.
	for since := at; ; since = (time.Time{}) {
		if err := r.listSince(ctx, f, since); err != nil {
			return Replayed{}, err
		}
		plan, ok := r.plan(f, at)
		if !ok && !f.isListed() {
			continue
		}
		if !ok {
			return Replayed{}, errors.Join(append(plan.faults, r.unavailable(f, at))...)
		}
		result := Replayed{Chain: plan.run.base.Chain, History: f.id(), Since: f.since(), At: plan.at}
		exact := false
		err := r.play(ctx, plan.run, plan.at, func(s State, record *Record) error {
			result.Entries++
			exact = record.Time.Equal(at)
			return s.Apply(record, "", nil)
		}, func(s State) error {
			r.warnOfPlan(&plan)
			if !at.Equal(Latest) {
				r.warnOfClocks(f, &plan)
			}
			result.Index, result.Revision = s.Position()
			r.setActivity("writing the result")
			err := s.WriteBackup(ctx, w, plan.at)
			if err == nil && r.LookAhead > 0 && !exact {
				result.Next = r.nextChange(ctx, s, &plan)
			}
			return err
		})
		if !errors.Is(err, errBadFile) {
			return result, err
		}
	}
}

// since returns the time of the oldest listed file.
func (f founding) since() time.Time {
	return slices.MinFunc(f, func(a, b *chainFiles) int { return a.extent.From.Compare(b.extent.From) }).extent.From
}

// nextChange replays s further, up to its first change within r.LookAhead. That is only for a remark, so it ignores failures.
func (r *Reader) nextChange(ctx context.Context, s State, p *replayPlan) (next *Change) {
	ctx, cancel := context.WithTimeout(ctx, lookAheadTimeout)
	defer cancel()
	until := p.at.Add(r.LookAhead)
	_, _ = r.eachRecord(ctx, p.run.chain, p.run.upTo(until)[len(p.run.upTo(p.at))-1:], func(record *Record) error {
		if next != nil || !record.Time.After(p.at) || record.Time.After(until) {
			return nil
		}
		return s.Apply(record, "", func(c Change) {
			if c.Time = record.Time; next == nil {
				next = &c
			}
		})
	})
	return next
}

// replayPlan says how to reach a moment.
type replayPlan struct {
	run    replayRun
	at     time.Time
	behind bool    // the member was behind at that moment
	faults []error // of the runs that were passed over
}

// plan chooses a run for a moment. If there is none, it returns only the faults.
func (r *Reader) plan(f founding, at time.Time) (_ replayPlan, ok bool) {
	// The moment that Latest has reported must give the same backup, because other members are restored with it.
	latest, hasLatest := r.planLatest(f)
	if at.Equal(Latest) || hasLatest && at.Equal(latest.at) {
		return latest, hasLatest
	}
	choices := f.choices()
	chosen := slices.IndexFunc(choices, func(c runSpan) bool { return c.has(at) })
	var passed []replayRun
	for _, run := range f.runs() {
		if chosen >= 0 && run.chain == choices[chosen].run.chain && run.reaches(at) {
			return replayPlan{run: run, at: at, faults: r.faults(passed)}, true
		}
		if (Span{run.base.To, run.chain.extent.To}).has(at) && !run.reaches(at) {
			passed = append(passed, run)
		}
	}
	// That holds too if the member was behind at that moment, and has saved more pieces since.
	if hasLatest && at.After(latest.run.chain.lastCurrent()) && slices.ContainsFunc(latest.run.pieces, func(n listedPiece) bool { return n.to().Equal(at) }) {
		latest.at = at
		return latest, true
	}
	return replayPlan{faults: r.faults(passed)}, false
}

func (r *Reader) planLatest(f founding) (p replayPlan, ok bool) {
	tips := f.tips()
	for _, tip := range tips {
		if tips[0].current.Sub(tip.current).Abs() > tipSlack {
			continue
		}
		runs := tip.runs()
		if p.faults = append(p.faults, r.faults(runs)...); len(runs) == 0 {
			p.faults = append(p.faults, r.noBase(tip.chainFiles))
		}
		for _, run := range runs {
			if run.fault == nil {
				p.run, p.at, p.behind = run, tip.extent.To, !tip.current.Equal(tip.extent.To)
				return p, true
			}
		}
	}
	return p, false
}

func (r *Reader) noBase(c *chainFiles) error {
	return fmt.Errorf("%s has the changes from %s, but its base is missing or still being saved", c.Folder(), r.formatSpan(c.extent))
}

func (r *Reader) warnOfPlan(p *replayPlan) {
	for _, fault := range p.faults {
		r.warnf("%v", fault)
	}
	if len(p.faults) > 0 {
		r.warnf("reached %s by other files, from %s", r.format(p.at), p.run.base)
	}
	if p.behind {
		r.warnf("member %q was behind or without a quorum at the end of its archive; if the cluster went on without it, those writes are missing", p.run.base.Member)
	}
}

// warnOfClocks names a chain that puts the planned state at another time. With fewer than three members up, a
// writer cannot tell whose clock is wrong, and neither can a reader.
func (r *Reader) warnOfClocks(f founding, p *replayPlan) {
	const slack = MaxLag + 2*clockTolerance
	i := slices.IndexFunc(p.run.pieces, func(n listedPiece) bool { return !n.to().Before(p.at) })
	least, most := p.run.pieces[max(i-1, 0)].progress, p.run.pieces[i].progress
	contradicts := func(n listedPiece) bool {
		return n.progress > most && p.at.Sub(n.to()) > slack || n.progress < least && n.to().Sub(p.at) > slack && !n.behind
	}
	for _, c := range f {
		if !p.behind && slices.ContainsFunc(c.pieces, contradicts) {
			r.warnf("a clock was wrong, or the cluster was set back: %s and %s put these changes at different times. The first was used; to use the second, move the first out of the archive",
				p.run.chain.Folder(), c.Folder())
			return
		}
	}
}
