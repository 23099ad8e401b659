package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// Latest stands for the end of an archive. It is after every time that can be typed.
var Latest = time.Date(10001, 1, 1, 0, 0, 0, 0, time.UTC)

// State is the stores and users of a base, on which records are replayed. Its errors wrap ErrDamaged or
// strictjson.ErrNotUnderstood if the archive is at fault.
type State interface {
	// Apply applies a record unless the base has it, and checks its hash. If changed is not nil,
	// it gets the changes below prefix, without their times.
	Apply(record *Record, prefix string, changed func(Change)) error
	// WriteBackup writes an ordinary backup with the time at. Equal states give equal bytes.
	WriteBackup(ctx context.Context, w io.Writer, at time.Time) error
	// Position returns the index of v2 and the revision of v3.
	Position() (index uint64, revision int64)
	// Close removes the files of the stores.
	Close() error
}

// Reader replays the archive in a target, which it never changes. Set Target and Load, and call Open.
// Only Activity is safe for concurrent use.
type Reader struct {
	Target     Target
	Load       func(ctx context.Context, base Name, content io.Reader) (State, error)
	Identities agefile.Identities
	Founding   string         // the beginning of CLUSTER_FOUNDING or of FOUNDING; "" selects all
	Zone       *time.Location // of the times in messages; nil means UTC
	Warn       func(string)   // may be nil
	LookAhead  time.Duration  // see Replayed.Next

	foundings []founding
	activity  atomic.Value // a string
}

// Activity says what the Reader is doing, and how far it is.
func (r *Reader) Activity() string {
	text, _ := r.activity.Load().(string)
	return text
}

func (r *Reader) setActivity(format string, args ...any) {
	r.activity.Store(fmt.Sprintf(format, args...))
}

// Open lists the end of each chain. The Reader does not see the files that a member adds later.
func (r *Reader) Open(ctx context.Context) error {
	chains, err := r.readCatalog(ctx)
	if err == nil && slices.ContainsFunc(founding(chains).runs(), func(run replayRun) bool { return run.fault != nil }) {
		chains, err = r.readCatalog(ctx) // a listing is not atomic, and a member may be adding or removing files
	}
	if err != nil {
		return err
	}
	if len(chains) == 0 {
		return fmt.Errorf("found no archive in %s; name the --backup-dir or --backup-to of a member with --backup-continuous, or a copy of its folder %s", r.Target.Path(""), Root)
	}
	all := splitFoundings(chains)
	r.foundings = slices.DeleteFunc(slices.Clone(all), func(f founding) bool {
		return !strings.HasPrefix(f.id(), r.Founding) && !strings.Contains(f.id(), "_"+r.Founding)
	})
	if len(r.foundings) == 0 {
		return fmt.Errorf("the archive has no founding %q; it has:%s", r.Founding, r.listFoundings(all))
	}
	for _, f := range r.foundings {
		if earlier, later := f.outOfOrder(); later != nil {
			r.warnf("%s begins after %s ends, but lacks some of its changes. Either a clock was wrong, or the cluster was set back to older disks. "+
				"After a set-back these are two timelines: move the folders of the unwanted timeline out of the archive", later.Folder(), earlier.Folder())
		}
	}
	return nil
}

// End returns the time of the newest file.
func (r *Reader) End() time.Time { return slices.Concat(r.foundings...).extent().To }

// chooseFounding returns the only founding with files in a span. Latest does not choose: the newest founding
// may be an empty cluster that started by accident after the disaster.
func (r *Reader) chooseFounding(s Span) (founding, error) {
	if len(r.foundings) == 1 {
		return r.foundings[0], nil
	}
	found := slices.DeleteFunc(slices.Clone(r.foundings), func(f founding) bool {
		return f.extent().From.After(s.To) || f.extent().To.Before(s.From)
	})
	if len(found) == 0 && !s.From.Equal(Latest) {
		return nil, fmt.Errorf("no timeline of the archive has that time. It has:%s", r.listFoundings(r.foundings))
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("the archive holds several timelines. "+
			"Each restore, recovery, start from older disks or start without data begins a timeline, so the newest may be empty. Add one of:%s", r.listFoundings(r.foundings))
	}
	r.warnf("the archive holds several timelines, and only %s has files of that time:%s", found[0].id(), r.listFoundings(r.foundings))
	return found[0], nil
}

func (r *Reader) listFoundings(all []founding) string {
	var b strings.Builder
	for _, f := range all {
		extent := f.extent()
		if spans := f.spans(); len(spans) > 0 && f.isListed() { // the first piece begins before its base
			extent.From = spans[0].From
		}
		fmt.Fprintf(&b, "\n  --founding %s   %s, saved by %q", f.id(), r.formatSpan(extent), f.members())
	}
	return b.String()
}

// faults describes why runs end early, once for each file. With a lost file it names the last moment before it.
func (r *Reader) faults(runs []replayRun) (faults []error) {
	position := map[string]int{}
	for _, run := range runs {
		if run.fault == nil {
			continue
		}
		i, seen := position[run.fault.Error()]
		if !seen {
			i, faults = len(faults), append(faults, run.fault)
			position[run.fault.Error()] = i
		}
		if spans := run.spans(); len(spans) > 0 && isLost(run.fault) {
			faults[i] = fmt.Errorf("%w; the last moment before it is %s", run.fault, r.format(spans[len(spans)-1].To))
		}
	}
	return faults
}

// The errors for an archive that has lost files.
var (
	ErrNoMoment = errors.New("no moment of the archive can be restored")
	ErrEndLost  = errors.New("the end of the archive cannot be restored")
)

// unavailable returns the error for a moment that cannot be restored, with the nearest moments that can.
func (r *Reader) unavailable(f founding, at time.Time) error {
	spans := f.spans()
	switch next := slices.IndexFunc(spans, func(s Span) bool { return s.From.After(at) }); {
	case slices.ContainsFunc(f.runs(), func(run replayRun) bool { return run.fault != nil && !isLost(run.fault) }):
		return ErrNotRead
	case len(spans) == 0:
		return ErrNoMoment
	case at.Equal(Latest):
		return fmt.Errorf("%w; to go without the later changes, use --at %s", ErrEndLost, r.format(spans[len(spans)-1].To))
	case at.After(f.extent().To):
		return fmt.Errorf("%s is after the end of the archive, which has %s; for its end, use --at latest",
			r.format(at), r.formatSpan(Span{spans[0].From, spans[len(spans)-1].To}))
	case next < 0:
		return fmt.Errorf("%s cannot be restored; the last moment that can is %s", r.format(at), r.format(spans[len(spans)-1].To))
	case next == 0:
		return fmt.Errorf("%s cannot be restored; the first moment that can is %s", r.format(at), r.format(spans[0].From))
	default:
		return fmt.Errorf("%s is in a gap of the archive; the nearest moments are %s and %s", r.format(at), r.format(spans[next-1].To), r.format(spans[next].From))
	}
}

func (r *Reader) format(t time.Time) string { return timefmt.Format(t, cmp.Or(r.Zone, time.UTC)) }

func (r *Reader) formatSpan(s Span) string { return r.format(s.From) + " to " + r.format(s.To) }

func (r *Reader) warnf(format string, args ...any) {
	if r.Warn != nil {
		r.Warn(fmt.Sprintf(format, args...))
	}
}
