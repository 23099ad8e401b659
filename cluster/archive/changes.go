package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Change is one change of one key.
type Change struct {
	Time   time.Time // the first moment whose replay has the change
	V3     bool
	Index  uint64 // in v3, the revision
	Action string // of v2, or put, delete or expire
	Key    string
	Dir    bool
	Value  *string // nil for a removal or a directory
	User   string  // "" if none is recorded
}

// Changes visits the changes below prefix within a span, oldest first. It warns of gaps, and goes on after them.
// If unusable files have left a gap, it returns their faults in the end.
//
// Each moment is read from the chain that Replay takes for it. So a replay to just before a change lacks the change.
func (r *Reader) Changes(ctx context.Context, within Span, prefix string, visit func(Change)) error {
	f, err := r.chooseFounding(within)
	if err == nil {
		err = r.listSince(ctx, f, within.From)
	}
	if err != nil {
		return err
	}
	if all := f.extent(); within.From.After(all.To) || within.To.Before(all.From) {
		return fmt.Errorf("the archive has nothing of that time, only %s", r.formatSpan(all))
	}
	r.warnOfLateTimes(f, within)
	var lost []replayRun
	seen := map[int]uint64{} // the last raft index of each group, because chains overlap
	apply := func(s State, record *Record) error {
		if record.Users != nil || record.RaftIndex <= seen[record.Group] {
			return s.Apply(record, "", nil)
		}
		seen[record.Group] = record.RaftIndex
		if record.Time.Before(within.From) {
			return s.Apply(record, "", nil)
		}
		return s.Apply(record, prefix, func(c Change) {
			c.Time = record.Time
			visit(c)
		})
	}
	end := slices.MinFunc([]time.Time{within.To, f.extent().To}, time.Time.Compare)
	for at := within.From; !at.After(end); {
		run, last := f.leg(at, end)
		if run == nil {
			if !at.IsZero() {
				r.warnf("the archive cannot list the changes from %s", r.formatSpan(Span{at.Round(time.Millisecond), last.Round(time.Millisecond)}))
			}
			lost = append(lost, slices.DeleteFunc(f.runs(), func(run replayRun) bool { return run.base.To.After(last) || run.chain.extent.To.Before(at) })...)
		} else if err := r.play(ctx, *run, last, apply, nil); errors.Is(err, errBadFile) {
			if err := r.listAll(ctx, f); err != nil {
				return err
			}
			continue
		} else if err != nil {
			return err
		}
		at = last.Add(time.Nanosecond)
	}
	faults := r.faults(lost)
	if len(f.runs()) == 0 {
		return r.noBase(f[0])
	} else if len(faults) == 0 {
		for _, fault := range r.faults(f.runs()) {
			r.warnf("%v", fault)
		}
	}
	return errors.Join(faults...)
}

// warnOfLateTimes names the gaps whose changes only a member that was behind has saved.
func (r *Reader) warnOfLateTimes(f founding, within Span) {
	spans, runs := f.spans(), f.runs()
	for i, s := range spans {
		gap := Span{s.To, f.extent().To}
		if i+1 < len(spans) {
			gap.To = spans[i+1].From
		}
		saved := slices.IndexFunc(runs, func(run replayRun) bool { return run.reaches(gap.From.Add(time.Nanosecond)) })
		if saved >= 0 && gap.From.Before(within.To) && gap.To.After(within.From) {
			r.warnf("member %q was behind from %s, so the changes of that time are listed late; for the state before them, use --at %s",
				runs[saved].base.Member, r.formatSpan(gap), r.format(gap.From))
		}
	}
}

// leg returns the run from which to list the changes at a moment, or nil in a gap, and the last moment up to end
// for which that holds.
func (f founding) leg(at, end time.Time) (*replayRun, time.Time) {
	preferred := f.choices()
	var chosen runSpan
	if i := slices.IndexFunc(preferred, func(c runSpan) bool { return c.has(at) }); i >= 0 {
		chosen, preferred = preferred[i], preferred[:i]
	}
	for _, run := range f.runs() { // pieces that are behind serve where no member has better ones
		if chosen.run == nil && run.reaches(at) {
			chosen = runSpan{Span{at, run.pieces[len(run.pieces)-1].to()}, &run}
		}
	}
	if chosen.run != nil && chosen.To.Before(end) {
		end = chosen.To
	}
	for _, c := range preferred {
		if c.From.After(at) && !c.From.After(end) && (chosen.run == nil || c.run.chain != chosen.run.chain) {
			end = c.From.Add(-time.Nanosecond)
		}
	}
	return chosen.run, end
}
