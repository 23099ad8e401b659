package fault

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// minSnapshotLead is by how many entries a snapshot must be ahead of a member's last known position
// before the member surely needs it.
const minSnapshotLead = 20

// snapshotFaults take snapshots continuously and truncate the log behind them.
func snapshotFaults() family {
	return family{name: "snapshot", possible: (*harness.Config).RequireSeam, kinds: []kind{
		{name: "snapshot-storm", weight: 4, low: 500 * time.Millisecond, high: 4 * time.Second, inject: injectSnapshotStorm},
		{name: "left-behind", weight: 4, low: 500 * time.Millisecond, high: 3 * time.Second, inject: injectLeftBehind},
	}}
}

func injectSnapshotStorm(ctx context.Context, nem *Nemesis) (healFunc, error) {
	end, taken := nem.takeSnapshots(ctx, nem.seams())
	select {
	case <-taken:
		nem.Logf("snapshots everywhere")
		return func(context.Context) error { end(); return nil }, nil
	case <-time.After(time.Second):
		end()
		return nil, errSkipped
	}
}

// injectLeftBehind pauses a member until the others have truncated entries that it lacks, so that
// it needs a snapshot.
func injectLeftBehind(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if nem.Config.Members < 3 {
		return nil, errSkipped
	}
	m, err := nem.reserve("left-behind")
	if err != nil {
		return nil, err
	}
	has, err := m.StoreGroups(ctx)
	if err != nil || len(has) < nem.Config.StoreGroups() {
		nem.release(m)
		return nil, errSkipped
	}
	if err := m.Pause(); err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(nem.seams(), func(u procs.Seam) bool { return u == m.Seam })
	end, news := nem.takeSnapshots(ctx, others)
	back := func() error {
		end()
		nem.release(m)
		return m.Resume()
	}
	late := time.After(time.Second)
	for {
		select {
		case t := <-news:
			if t.index > has[t.group].RaftIndex+minSnapshotLead {
				nem.Logf("%s left behind", m.Name)
				return func(context.Context) error { return back() }, nil
			}
		case <-late:
			if err := back(); err != nil {
				return nil, err
			}
			return nil, errSkipped
		}
	}
}

type snapshot struct {
	group int
	index uint64
}

// takeSnapshots keeps taking snapshots of all groups until end is called. It announces them on
// news, dropping announcements while the channel is full.
func (nem *Nemesis) takeSnapshots(ctx context.Context, of []procs.Seam) (end func(), news <-chan snapshot) {
	ctx, stop := context.WithCancel(ctx)
	told := make(chan snapshot, 1)
	var done sync.WaitGroup
	for _, m := range of {
		done.Go(func() {
			for g := 0; ctx.Err() == nil; g = (g + 1) % nem.Config.StoreGroups() {
				if index, err := m.Snapshot(ctx, g); err == nil && index > 0 {
					select {
					case told <- snapshot{g, index}:
					case <-ctx.Done():
					default:
					}
				}
				_ = harness.Sleep(ctx, 20*time.Millisecond)
			}
		})
	}
	end = func() { stop(); done.Wait() }
	nem.Defer(end)
	return end, told
}
