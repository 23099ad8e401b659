package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// soak keeps one cluster under load and faults for a long time, with TLS and the users of both APIs, and
// watches the resources of a member that is never restarted.
//
// It runs in rounds. Each is checked and forgotten before the next begins with empty key spaces, so neither
// the members' data nor the memory and the time that the checks need depend on the length of the run.
type soak struct {
	common
	fault.NemesisOptions
	round, window time.Duration
	rate, padding int
	secure        bool
}

// soakFaults leave out what replaces the store of the surviving member, which would hide its growth: a log
// that is cut early, and damaged files. The disks are the real ones.
const soakFaults = "process,members,network,clock,leadership"

// keptRounds is how many rounds with violations keep their histories, which are large.
const keptRounds = 3

// soakFlags let the members' histories and buffers fill within minutes. v3's history needs none, because the
// workload compacts it every few seconds.
func soakFlags() []string {
	return []string{"--event-history=10000", "--keep-versions=1m", "--memory-limit=256MiB"}
}

func newSoak() *soak {
	return &soak{
		common: common{
			name:      "soak",
			summary:   "keep one cluster with TLS and users under faults for an hour; its resources must level off",
			Config:    harness.Config{Members: 3, Groups: 1, Slack: 3 * time.Minute},
			wantsSeam: true,
		},
		NemesisOptions: fault.NemesisOptions{Faults: soakFaults, Duration: time.Hour, Interval: 2 * time.Second, Overlap: 2, Survivor: true},
		round:          2 * time.Minute, window: 10 * time.Minute, rate: 8, padding: 4000, secure: true,
	}
}

func (s *soak) flags(f *flag.FlagSet) {
	f.DurationVar(&s.Duration, "duration", s.Duration, "length of the run")
	f.DurationVar(&s.round, "round", s.round, "time under load between two checks of the history")
	f.DurationVar(&s.window, "window", s.window, "time that a row of the report covers; growth is judged if there are three or more")
	f.DurationVar(&s.Interval, "every", s.Interval, "mean time between two faults")
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.IntVar(&s.padding, "padding", s.padding, "mean bytes added to a value")
	f.BoolVar(&s.secure, "secure", s.secure, secureHelp)
}

func (s *soak) execute(ctx context.Context, run *harness.Run) error {
	if min(s.Duration, s.round, s.window, s.Interval) <= 0 || s.rate < 1 || s.padding < 0 {
		return errors.New("--duration, --round, --window, --every and --rate must be positive, and --padding not negative")
	}
	faults, err := os.Create(filepath.Join(run.Config.Dir, "faults.log"))
	if err != nil {
		return err
	}
	defer faults.Close()
	clients := workload.NewDriver(run)
	clients.V3 = workload.V3Options{Drift: fault.ClockDrift, MaxLate: time.Minute} // with the slack, no round would be long enough
	clients.Padding, clients.Rest = s.padding, 4*time.Second/time.Duration(s.rate)
	c := run.Config.Cluster()
	c.Extra = slices.Concat(soakFlags(), c.Extra)
	nem, err := fault.NewNemesis(clients, s.NemesisOptions, &c)
	if err != nil {
		return err
	}
	if err := boot(ctx, clients, c, s.secure); err != nil {
		return err
	}
	run.Logf("logs and data are in %s", run.Config.Dir)
	r := &soakRun{soak: s, run: run, nem: nem, clients: clients, faults: faults, monitor: harness.StartMonitor(ctx, run)}
	err = r.playRounds(ctx)
	r.monitor.Finish(s.window, err == nil)
	return err
}

// soakRun is the state of a soak between its rounds.
type soakRun struct {
	*soak
	run     *harness.Run
	nem     *fault.Nemesis
	clients *workload.Driver // of no round; it has the options and the tokens
	monitor *harness.Monitor
	faults  io.Writer     // receives the progress of the rounds
	stopped time.Duration // when the clients of the last round had stopped; 0 before the first
}

// playRounds goes on after a violation, whose round keeps its evidence. A round that proves nothing, as on a
// machine that stalls, is tolerated if it is one of a few.
func (r *soakRun) playRounds(ctx context.Context) error {
	rounds, failed, doubtful := 0, 0, 0
	for end := r.run.Now() + r.Duration; r.run.Now() < end; {
		rounds++
		round, err := r.run.Round(rounds, r.faults)
		if err != nil {
			return err
		}
		result := round.Execute(ctx, func(ctx context.Context, round *harness.Run) error {
			err = r.play(ctx, r.clients.Next(round), end)
			if len(round.Report.Violations) > 0 {
				failed++
			}
			round.Config.Keep = r.Keep && len(round.Report.Violations) > 0 && failed <= keptRounds
			return err
		})
		for _, v := range result.Violations {
			r.run.Logf("round %d: VIOLATION: %.300s", rounds, v)
		}
		if len(result.Inconclusive) > 0 {
			doubtful++
			r.run.Logf("round %d is inconclusive: %q", rounds, result.Inconclusive)
		}
		r.run.Report.AddRound(result)
		r.monitor.Announce(fmt.Sprintf("%d rounds checked, %d operations, %d violations", rounds, r.run.Report.Ops, len(r.run.Report.Violations)))
		if err != nil {
			return fmt.Errorf("round %d: %w", rounds, err)
		}
	}
	if r.run.Report.Count("rounds inconclusive", doubtful); 4*doubtful > rounds {
		r.run.Report.MarkInconclusive("%d of %d rounds were inconclusive", doubtful, rounds)
	}
	return nil
}

// play runs one round. The last one takes all the time until end, so that none is too short to prove anything.
func (r *soakRun) play(ctx context.Context, clients *workload.Driver, end time.Duration) error {
	if r.stopped > 0 {
		if err := clients.Empty(ctx, r.stopped); err != nil {
			return clients.NotHealed(ctx, err)
		}
	}
	duration := r.round
	if left := end - clients.Now(); left < duration*3/2 {
		duration = max(left, duration/4)
	}
	err := underFullLoad(ctx, clients, r.rate, duration, func(ctx context.Context) error {
		return r.nem.InjectRound(ctx, clients, duration, r.monitor.Sample)
	})
	r.stopped = clients.Now()
	return err
}
