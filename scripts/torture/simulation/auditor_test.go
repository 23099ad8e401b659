package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/archive/archivetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/store/backup"
)

// The promises of docs/backup.md. They are not the product's constants, so that a change of those is noticed.
const (
	mostLost   = 10 * time.Second // with all machines
	mostBehind = 5 * time.Second  // a restored moment may lack the writes of this time before it
	mostSkew   = 2 * time.Second  // of the times of a member whose clock is outvoted
)

const (
	settleTime   = 4 * time.Second  // after a member has served for so long, its archive must work
	recoveryTime = 25 * time.Second // the same after an outage of the target
)

// auditor restores from the archive, and judges the results. It never uses the archive's times: it knows what each
// member held at a moment, and when each mark was sent and acknowledged.
type auditor struct {
	run     *harness.Run
	rng     *rand.Rand
	scratch string
	target  archivetest.Target
	outage  atomic.Pointer[outage] // nil while the target works
	skew    atomic.Int64           // of the wrong clock
	failed  atomic.Bool
	bounded atomic.Bool // checkLatest has required a write

	mu        sync.Mutex // nothing waits for time under it
	witnesses []*witness
	outages   []archive.Span
}

// state is a backup by its items: "v2 KEY", "v3 KEY", "lease ID", "users" and "numbers".
type state map[string]any

// sighting is what each member that ran held at a moment.
type sighting struct {
	at     time.Time
	states map[string]state
}

func (a *auditor) setOutage(o *outage) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if before := a.outage.Swap(o); before != nil {
		a.outages[len(a.outages)-1].To = time.Now().Add(recoveryTime)
	}
	if o != nil {
		a.outages = append(a.outages, archive.Span{From: time.Now(), To: never})
	}
}

// owes reports whether the archive of w must have had a moment mostLost later.
func (a *auditor) owes(w *witness, at time.Time) bool {
	from, due := at.Add(-settleTime), at.Add(mostLost)
	disturbs := func(o archive.Span) bool { return o.From.Before(due) && o.To.After(from) }
	return w.stopped.After(due) && w.served(from, at) && !slices.ContainsFunc(a.outages, disturbs)
}

func (a *auditor) violate(check string, at time.Time, format string, args ...any) {
	a.failed.Store(true)
	a.run.Report.Violatef(check, "at %.2fs: %s", (a.run.Now() - time.Since(at)).Seconds(), fmt.Sprintf(format, args...))
}

// audit works until ctx ends. The fake clock stands still while it looks, and it wakes at a random nanosecond, at
// which nothing else runs. So a sighting is exact.
func (a *auditor) audit(ctx context.Context) {
	var waiting []sighting
	for !a.failed.Load() && harness.Sleep(ctx, harness.Between(a.rng, time.Second, mostLost)) == nil {
		waiting = append(waiting, a.look())
		for ; time.Since(waiting[0].at) > mostLost; waiting = waiting[1:] {
			a.checkMoment(context.WithoutCancel(ctx), waiting[0], a.drawMember(waiting[0]))
		}
		a.checkLatest(context.WithoutCancel(ctx), a.drawMember(waiting[0]))
	}
}

// drawMember returns the member whose archive is to be the only archive, or "" for those of all.
func (a *auditor) drawMember(s sighting) string {
	names := append(slices.Sorted(maps.Keys(s.states)), "", "")
	return names[a.rng.IntN(len(names))]
}

func (a *auditor) look() sighting {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := sighting{time.Now(), map[string]state{}}
	for _, w := range a.witnesses {
		if w.stopped.Before(never) {
			continue
		}
		if held, err := w.state(); err == nil { // it fails while a snapshot is installed
			s.states[w.name] = held
		}
	}
	return s
}

func (w *witness) state() (state, error) {
	b, err := w.node.OpenLocalBackup()
	if err != nil {
		return nil, err
	}
	defer b.Close()
	var file bytes.Buffer
	if err := b.WriteTo(&file, nil); err != nil {
		return nil, err
	}
	return readState(&file)
}

// checkMoment requires that a restore equals what the archiving member held, and that this was the cluster's state.
func (a *auditor) checkMoment(ctx context.Context, s sighting, member string) {
	got, by, err := a.restore(ctx, s.at, member)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.run.Report.Count("moments in a gap", 1)
		for _, w := range a.witnesses {
			if (member == "" || member == w.name) && a.owes(w, s.at) && w.served(s.at, s.at.Add(settleTime)) {
				a.violate("archive-gap", s.at, "%s was well, but: %v", w.name, err)
			}
		}
		return
	}
	var skew time.Duration
	switch want := s.states[by]; {
	case slices.ContainsFunc(a.witnesses, func(w *witness) bool { return w.name == by && w.wrongClock }):
		skew = mostSkew
		a.run.Report.Count("restores by a wrong clock", 1)
	case want == nil: // it was stopping
	case !maps.Equal(want, got):
		a.violate("archive-state", s.at, "the restore differs from %s (-held +restored):\n%s", by, cmp.Diff(want, got))
	default:
		a.run.Report.Count("restores equal", 1)
		for item := range got {
			a.run.Report.Count(strings.Fields(item)[0]+" compared", 1)
		}
	}
	for _, w := range a.witnesses {
		for _, m := range w.marks {
			if has := got[m.item] != nil; has && m.sent.Sub(s.at) > skew {
				a.violate("archive-moment", s.at, "the restore from %s has %s, sent %v later", by, m.item, m.sent.Sub(s.at))
				return
			} else if !has && s.at.Sub(m.acknowledged) > mostBehind+skew {
				a.violate("archive-moment", s.at, "the restore from %s lacks %s, acknowledged %v earlier", by, m.item, s.at.Sub(m.acknowledged))
				return
			}
		}
	}
}

// checkLatest requires that the loss of all machines now would cost at most mostLost.
func (a *auditor) checkLatest(ctx context.Context, member string) {
	now := time.Now()
	got, by, err := a.restore(ctx, archive.Latest, member)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.run.Report.Count("restores of latest", 1)
	} else if last := len(a.outages) - 1; last >= 0 && a.outages[last].To.After(now) {
		a.run.Report.Count("latest refused in an outage", 1) // it does not pass over a chain whose base has not arrived
		return
	}
	for _, w := range a.witnesses {
		for _, m := range w.marks {
			if member != "" && member != w.name || now.Sub(m.acknowledged) <= mostLost || !a.owes(w, m.acknowledged) {
				continue
			}
			a.bounded.Store(true)
			if a.run.Report.Count("writes required by the bound", 1); got[m.item] == nil {
				a.violate("archive-loss", now, "the latest from %q lacks %s, which %s acknowledged %v ago (error: %v)", by, m.item, w.name, now.Sub(m.acknowledged), err)
				return
			}
		}
	}
}

// verify requires that neither the faults nor the retention have left a broken chain.
func (a *auditor) verify(ctx context.Context) {
	r, err := a.open(ctx, "")
	if err == nil {
		err = r.Verify(ctx, a.run.Progress)
	}
	if err != nil {
		a.violate("archive-verify", time.Now(), "%v", err)
	}
}

// oneMember hides the archives of the other members.
type oneMember struct {
	archive.Target
	name string
}

func (o oneMember) List(ctx context.Context, prefix string) ([]string, error) {
	names, err := o.Target.List(ctx, prefix)
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, archive.Root+o.name+"-") }), err
}

func (a *auditor) open(ctx context.Context, member string) (*archive.Reader, error) {
	r := &archive.Reader{Target: &a.target, Load: (&offline.Config{DataDir: a.scratch, Logger: zerolog.Nop()}).LoadBase}
	if member != "" {
		r.Target = oneMember{r.Target, member}
	}
	return r, r.Open(ctx)
}

// restore also returns the member whose chain was replayed.
func (a *auditor) restore(ctx context.Context, at time.Time, member string) (_ state, by string, _ error) {
	r, err := a.open(ctx, member)
	if err != nil {
		return nil, "", err
	}
	var file bytes.Buffer
	replayed, err := r.Replay(ctx, at, &file)
	if err != nil {
		return nil, "", err
	}
	a.run.Report.Count("entries replayed", replayed.Entries)
	s, err := readState(&file)
	return s, replayed.Member, err
}

func readState(file io.Reader) (state, error) {
	r, err := backup.NewReader(file)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	info := r.Info()
	s := state{"numbers": fmt.Sprint("index ", info.Index, ", revision ", info.Revision)}
	if users := info.Auth + info.FlatAuth; users != "" {
		s["users"] = users
	}
	err = r.ReadFlat(
		func(l *backup.Lease) error { s[fmt.Sprint("lease ", l.ID)] = *l; return nil },
		func(k *backup.FlatKey) error { s["v3 "+k.Key] = *k; return nil })
	for err == nil {
		var n backup.Node
		if n, err = r.Next(); err == nil {
			s["v2 "+n.Key] = n
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return s, nil
}
