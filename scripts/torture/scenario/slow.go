package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// slow makes one thing at a time slow, while a quorum stays healthy. So no lease may be lost.
type slow struct {
	common
	faults           string
	rounds, puts     int
	ttl, hang, fsync time.Duration
	clock            string
	secure           bool
}

const (
	// burstSize is the size of a value in a burst.
	burstSize = 15_000
	// slowLink is the delay of a slow link in each direction.
	slowLink = 100 * time.Millisecond
	// retention is the age at which revisions are compacted under wrong clocks. A leader checks it every 12 s.
	retention = 2 * time.Minute
)

func newSlow() *slow {
	return &slow{
		common: common{
			name:      "slow",
			summary:   "slow down disks and links, and send bursts; leases and TTLs must neither end early nor be lost",
			Config:    harness.Config{Members: 3, Groups: 1},
			wantsSeam: true,
		},
		faults: "leader-fsync,follower-fsync,burst,leader-disk,follower-disk,leader-link,follower-link",
		rounds: 1, puts: 700, ttl: 3 * time.Second, hang: 800 * time.Millisecond, fsync: 100 * time.Millisecond,
	}
}

func (s *slow) flags(f *flag.FlagSet) {
	f.StringVar(&s.faults, "faults", s.faults, "comma-separated faults, one after the other")
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of times that each fault is injected")
	f.DurationVar(&s.ttl, "ttl", s.ttl, "of the leases, in whole seconds; follower-fsync takes twice as long")
	f.DurationVar(&s.hang, "hang", s.hang, "duration of the one fsync of leader-fsync")
	f.DurationVar(&s.fsync, "fsync", s.fsync, "duration of each fsync of leader-disk, follower-disk and burst")
	f.IntVar(&s.puts, "puts", s.puts, "number of puts of 15 kB in a burst")
	f.StringVar(&s.clock, "clock", s.clock, "wrong clocks for the whole run, as in the scenario ttl")
	f.BoolVar(&s.secure, "secure", s.secure, secureHelp)
}

type slowRun struct {
	*slow
	run     *harness.Run
	disks   *fault.Disks
	network fault.Network
	writers *workload.Writers
	holders *workload.Holders
}

// slowFault is injected on a member, and returns when it is over.
type slowFault struct {
	onLeaders bool // of both APIs in turn; otherwise on a member that leads neither
	inject    func(context.Context, *procs.Member) error
}

func (r *slowRun) all() map[string]slowFault {
	return map[string]slowFault{
		"leader-fsync":   {true, r.hangLeader},
		"follower-fsync": {false, func(ctx context.Context, m *procs.Member) error { return r.hangDisk(ctx, m, 2*r.ttl) }},
		"leader-disk":    {true, r.slowDisk},
		"follower-disk":  {false, r.slowDisk},
		"leader-link":    {true, r.slowLinks},
		"follower-link":  {false, r.slowLinks},
		"burst":          {false, r.burst},
	}
}

func (s *slow) execute(ctx context.Context, run *harness.Run) error {
	if s.Members < 3 || s.ttl < 2*time.Second || s.ttl%time.Second != 0 {
		return errors.New("this scenario needs three members or more, and a --ttl of two whole seconds or more")
	}
	clients := workload.NewDriver(run)
	r := &slowRun{slow: s, run: run, writers: clients.NewWriters()}
	names := strings.Split(s.faults, ",")
	for _, name := range names {
		if _, ok := r.all()[name]; !ok {
			return fmt.Errorf("--faults: there is no %q; there are %v", name, slices.Sorted(maps.Keys(r.all())))
		}
	}
	drift, err := r.boot(ctx, clients)
	if err != nil {
		return err
	}
	stalls := run.MeasureStalls(ctx)
	if r.holders, err = clients.StartHolders(ctx, s.ttl); err != nil {
		return err
	}
	for _, name := range slices.Repeat(names, s.rounds) {
		if err := r.inject(ctx, name); err != nil {
			return err
		}
		r.checkHistory(ctx)
	}
	if err := harness.Sleep(ctx, s.ttl/2); err != nil { // every holder renews once more
		return err
	}
	err = r.holders.Check(ctx, stalls, drift)
	r.writers.Check(stalls())
	return err
}

// boot starts the cluster on simulated disks and links, and returns the drift of its clocks.
func (r *slowRun) boot(ctx context.Context, clients *workload.Driver) (drift float64, err error) {
	if err := powerfs.Possible(); err != nil {
		return 0, err
	}
	c := r.run.Config.Cluster()
	if r.disks, err = fault.MountDisks(r.run, &c, powerfs.Options{Entries: powerfs.Journaled}); err != nil {
		return 0, err
	}
	if strings.Contains(r.faults, "-link") {
		r.network.Attach(r.run, &c)
	}
	if r.clock != "" && r.V3 {
		c.Extra = append([]string{"--auto-compaction-retention=" + retention.String()}, c.Extra...)
	}
	if err := boot(ctx, clients, c, r.secure); err != nil {
		return 0, err
	}
	leaders, err := r.targets(ctx, true)
	if err != nil {
		return 0, err
	}
	return fault.SkewClocks(ctx, r.run, leaders[0], r.clock)
}

// checkHistory checks that no wrong clock has made v3's revisions older than the run.
func (r *slowRun) checkHistory(ctx context.Context) {
	if r.clock == "" || !r.V3 {
		return
	}
	compacted, err := r.writers.Compacted(ctx)
	switch age := r.run.Now(); {
	case age >= retention:
	case err != nil:
		r.run.Report.MarkInconclusive("read the first revision: %v", err)
	case compacted:
		r.run.Report.Violatef("v3-compaction", "the first revision was compacted after %v, with a retention of %v", age, retention)
	default:
		r.run.Report.Count("reads of the first revision", 1)
	}
}

// targets returns the leaders of v3 and of key group 0, or else a member that is neither.
func (r *slowRun) targets(ctx context.Context, onLeaders bool) ([]*procs.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, r.run.Allow(harness.ConvergeTimeout))
	defer cancel()
	leader, err := r.run.Cluster.Leader(ctx, r.Kind)
	leaders := []*procs.Member{leader}
	if err == nil && r.V3 {
		leader, err = r.run.Cluster.LeaderV3(ctx)
		leaders = slices.Compact([]*procs.Member{leader, leaders[0]})
	}
	if onLeaders {
		return leaders, err
	}
	return slices.DeleteFunc(slices.Clone(r.run.Cluster.Members), func(m *procs.Member) bool { return slices.Contains(leaders, m) })[:1], err
}

func (r *slowRun) inject(ctx context.Context, name string) error {
	f := r.all()[name]
	for i := 0; ; i++ {
		if err := harness.Sleep(ctx, r.ttl/2); err != nil { // the holders recover from the last fault
			return err
		}
		members, err := r.targets(ctx, f.onLeaders)
		if err != nil {
			return r.run.NotHealed(ctx, err)
		}
		m := members[min(i, len(members)-1)]
		r.run.Logf("%s: %s", name, m.Name)
		if err := f.inject(ctx, m); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if r.run.Report.CountFault(name); i+1 >= len(members) {
			return nil
		}
	}
}

// withDisks calls during while the disks of some members have faults, and fails if these had no effect.
func (r *slowRun) withDisks(members []*procs.Member, f powerfs.Faults, during func() error) error {
	first := r.disks.Of(members[0])
	before := first.Hits().Slowed
	for _, m := range members {
		r.disks.Of(m).Set(f)
		defer r.disks.Of(m).Set(powerfs.Faults{})
	}
	err := during()
	if err == nil && first.Hits().Slowed == before {
		err = errors.New("no fsync was slowed")
	}
	return err
}

func (r *slowRun) hangDisk(ctx context.Context, m *procs.Member, d time.Duration) error {
	disk := r.disks.Of(m)
	before := disk.Hits().Slowed
	disk.Set(powerfs.Faults{Hang: d})
	err := r.run.Retry(ctx, harness.HealTimeout, func(context.Context) error {
		if disk.Hits().Slowed == before {
			return errors.New("no fsync was slowed")
		}
		return nil
	})
	return errors.Join(err, harness.Sleep(ctx, d))
}

func (r *slowRun) hangLeader(ctx context.Context, m *procs.Member) error {
	r.holders.Hush(r.hang)
	return r.hangDisk(ctx, m, r.hang)
}

func (r *slowRun) slowDisk(ctx context.Context, m *procs.Member) error {
	return r.withDisks([]*procs.Member{m}, powerfs.Faults{SyncDelay: r.fsync}, func() error { return harness.Sleep(ctx, 2*r.ttl) })
}

func (r *slowRun) burst(ctx context.Context, m *procs.Member) error {
	return r.withDisks(r.run.Cluster.Members, powerfs.Faults{SyncDelay: r.fsync}, func() error { return r.writers.Burst(ctx, m, r.puts, burstSize) })
}

func (r *slowRun) slowLinks(ctx context.Context, m *procs.Member) error {
	if err := r.run.Retry(ctx, harness.HealTimeout, func(ctx context.Context) error { return r.network.LearnIDs(ctx, r.run.Cluster) }); err != nil {
		return err
	}
	layer := fault.BothWays([]string{m.Name}, fault.Others(r.run.Cluster, m.Name), links.Rule{Delay: slowLink, Jitter: slowLink / 2})
	before := r.network.Hits(layer)
	defer r.network.AddLayer(layer)()
	err := harness.Sleep(ctx, 2*r.ttl)
	if err == nil && r.network.Hits(layer) == before {
		err = errors.New("no message was delayed")
	}
	return err
}
