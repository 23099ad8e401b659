package scenario

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const (
	// snapshotShape selects snapshotRound in --shapes.
	snapshotShape = "snapshot"
	// Watches begin at every watchStep-th index within watchRange of the isolated member's index.
	watchRange, watchStep = 100, 10
	// The member misses more entries than witan keeps with --snapshot-count 50, or than etcd ever
	// keeps.
	missedEntries, missedEntriesEtcd = 200, 6000
	// A leader of witan keeps its log for a member that it has heard from in the last five seconds.
	untilGivenUp = 5 * time.Second
)

// snapshotRound isolates a follower until it needs a snapshot, with watches open on it at indexes
// around its position. It returns the watchers for the final check.
func (r *partitionRun) snapshotRound(ctx context.Context) ([]*workload.Watcher, error) {
	if err := r.LearnIDs(ctx, r.Cluster); err != nil {
		return nil, err
	}
	m, others, err := r.pickMember(ctx, true)
	if err != nil {
		return nil, err
	}
	tail, err := m.Tail()
	if err != nil {
		return nil, err
	}
	at := r.History.Highest()
	var watchers []*workload.Watcher
	watch := func(offset int) {
		from := uint64(max(1, int(at)+offset))
		stream := r.Config.Kind == procs.Witan && offset%20 == 0
		spec := workload.WatchSpec{Member: m.ID, Pinned: true, From: from, Stream: stream}
		watchers = append(watchers, r.clients.StartWatcher(ctx, spec))
	}
	for offset := -watchRange; offset < 0; offset += watchStep {
		watch(offset)
	}
	r.Logf("%s: %s at index %d", snapshotShape, m.Name, at)
	lift := r.AddLayer(fault.BothWays([]string{m.Name}, others, r.randomCut()))
	for offset := 0; offset <= watchRange; offset += watchStep {
		watch(offset)
	}
	r.Report.CountFault(snapshotShape)
	if err := harness.Sleep(ctx, untilGivenUp); err != nil {
		return nil, err
	}
	if err := r.leaveBehind(ctx, m); err != nil {
		return nil, err
	}
	r.confirmTruncated(ctx, m)
	healed := r.Now()
	lift()
	if err := r.awaitServing(ctx, snapshotShape, m, healed); err != nil {
		return nil, err
	}
	r.Report.SetFigure("snapshot: until the member serves s", (r.Now() - healed).Seconds())
	if err := r.confirmEtcdSnapshot(tail); err != nil {
		return nil, err
	}
	for _, w := range watchers {
		s := w.Sequence()
		r.Report.Count("watches over a snapshot", 1)
		if len(s.Gaps) == 0 && len(s.Events) > 0 && s.Events[0].Index < s.From {
			r.Report.Violatef("watch", "%s asked from %d and was told of %s", s.Watcher, s.From, &s.Events[0])
		}
	}
	return watchers, nil
}

// leaveBehind writes through the other members until their logs no longer hold the entries that m
// lacks.
func (r *partitionRun) leaveBehind(ctx context.Context, m *procs.Member) error {
	n := missedEntries
	if r.Config.Kind == procs.Etcd {
		n = missedEntriesEtcd
	}
	done := make(chan error)
	writers := 0
	for _, other := range r.Cluster.Members {
		for g := range r.Config.Groups {
			if other == m {
				continue
			}
			writers++
			c := r.client(other, workload.DefaultTimeout)
			go func() {
				defer c.Close()
				var err error
				for i := 0; i < n && err == nil; i++ {
					_, err = c.SetWithRetry(ctx, fmt.Sprintf("%s/behind%d", workload.GroupDir(g), i%10), harness.HealTimeout)
				}
				done <- err
			}()
		}
	}
	var first error
	for range writers {
		if err := <-done; err != nil && first == nil {
			first = r.NotHealed(ctx, err)
		}
	}
	return first
}

// confirmTruncated marks the run inconclusive unless the other witan members are so far ahead that
// m needs a snapshot.
func (r *partitionRun) confirmTruncated(ctx context.Context, m *procs.Member) {
	if r.Config.Kind != procs.Witan {
		return
	}
	here, err := m.Groups(ctx)
	if err != nil {
		r.Report.MarkInconclusive("%s: %v", snapshotShape, err)
		return
	}
	there, err := r.Cluster.Members[(m.ID+1)%len(r.Cluster.Members)].Groups(ctx)
	if err != nil {
		r.Report.MarkInconclusive("%s: %v", snapshotShape, err)
		return
	}
	for g := range here {
		if there[g].RaftIndex < here[g].RaftIndex+2*uint64(r.Config.SnapshotCount) {
			r.Report.MarkInconclusive("%s: group %d went from %d to %d only, which may still be in the log",
				snapshotShape, g, here[g].RaftIndex, there[g].RaftIndex)
		}
	}
}

// confirmEtcdSnapshot marks the run inconclusive unless etcd has logged that it applied a snapshot.
// etcd keeps more entries than --snapshot-count says.
func (r *partitionRun) confirmEtcdSnapshot(tail *procs.Tail) error {
	lines, err := tail.Lines()
	logged := slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, "applied snapshot") })
	if err == nil && r.Config.Kind == procs.Etcd && !logged {
		r.Report.MarkInconclusive("%s did not log that it applied a snapshot", tail.Member.Name)
	}
	return err
}
