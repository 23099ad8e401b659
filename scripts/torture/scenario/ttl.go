package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const (
	// maxLateness is how late a key may expire while there is a leader.
	maxLateness = time.Second
	// latenessPerChange is added for each change of leader. The time that the old leader measured
	// last may be lost.
	latenessPerChange = 1500 * time.Millisecond
	// leaderTransfers is the number of changes with --change transfer.
	leaderTransfers = 6
)

// ttl times the expiry of keys with the client's clock, optionally while the leader changes or the
// members' clocks are wrong.
type ttl struct {
	common
	duration time.Duration
	keys     int
	change   string
	clock    string
}

func newTTL() *ttl {
	return &ttl{
		common: common{
			name:      "ttl",
			summary:   "check that keys expire exactly once, never early and hardly late",
			Config:    harness.Config{Members: 3, Groups: 1},
			wantsSeam: true,
		},
		duration: 10 * time.Second,
		keys:     1000,
	}
}

func (s *ttl) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, "longest TTL")
	f.IntVar(&s.keys, "keys", s.keys, "number of keys, with TTLs from 1 s to --duration")
	f.StringVar(&s.change, "change", s.change,
		"how to change the leader while keys wait to expire: kill, pause or transfer")
	f.StringVar(&s.clock, "clock", s.clock,
		"wrong clocks: ahead, behind, strobe, skewed, 1970 (wall); fast, slow, uneven (monotonic); wrong must fail")
}

func (s *ttl) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	leader, err := run.Cluster.Leader(ctx, run.Config.Kind)
	if err != nil {
		return err
	}
	// Expiries are timed by one watcher on a member that stays up.
	survivor := run.Cluster.Members[(leader.ID+1)%run.Config.Members]
	clients := workload.NewDriver(run)
	watcher, err := clients.StartLiveWatcher(ctx, survivor)
	if err != nil {
		return err
	}
	stopProbe := clients.StartLeaderProbe(ctx, survivor)
	// Some keys are put before the clocks are wrong, and some after.
	leases, err := clients.PutLeases(ctx, survivor, 0, s.keys/2, s.duration)
	if err != nil {
		return err
	}
	drift, err := fault.SkewClocks(ctx, run, leader, s.clock)
	if err != nil {
		return err
	}
	more, err := clients.PutLeases(ctx, survivor, s.keys/2, s.keys, s.duration)
	if err != nil {
		return err
	}
	stopRefreshers := clients.StartRefreshers(ctx, survivor)
	moved, err := s.changeLeader(ctx, run, leader)
	if err != nil {
		return err
	}
	if err := harness.Sleep(ctx, s.duration/2); err != nil {
		return err
	}
	fresh, err := stopRefreshers()
	if err != nil {
		return err
	}
	leases = slices.Concat(leases, more, fresh)
	if err := clients.AwaitExpiry(ctx, watcher, leases, s.duration); err != nil {
		return err
	}
	bounds := check.Bounds{Late: maxLateness + time.Duration(moved)*latenessPerChange, Drift: drift}
	clients.CheckLeases(leases, watcher.Sequence(), stopProbe(), bounds)
	return nil
}

// changeLeader changes the leader as --change says, and returns the number of changes.
func (s *ttl) changeLeader(ctx context.Context, run *harness.Run, leader *procs.Member) (int, error) {
	if s.change == "" {
		return 0, nil
	}
	if err := harness.Sleep(ctx, s.duration/3); err != nil { // until some keys have expired
		return 0, err
	}
	run.Report.CountFault(s.change + " leader")
	run.Logf("%s %s", s.change, leader.Name)
	switch s.change {
	case "kill":
		return 1, leader.Kill()
	case "pause":
		if err := leader.Pause(); err != nil {
			return 0, err
		}
		return 1, errors.Join(harness.Sleep(ctx, s.duration/4), leader.Resume())
	case "transfer":
		return leaderTransfers, s.rotateLeadership(ctx, run, leader)
	}
	return 0, fmt.Errorf("--change is %q, not kill, pause or transfer", s.change)
}

// rotateLeadership makes one member after another the leader of all groups.
func (s *ttl) rotateLeadership(ctx context.Context, run *harness.Run, from *procs.Member) error {
	for n := range leaderTransfers {
		to := run.Cluster.Members[(from.ID+n+1)%len(run.Cluster.Members)]
		for g := range run.Config.Groups {
			if err := fault.TransferLeadership(ctx, to, g); err != nil {
				return err
			}
		}
		if err := harness.Sleep(ctx, s.duration/(2*leaderTransfers)); err != nil {
			return err
		}
	}
	return nil
}
