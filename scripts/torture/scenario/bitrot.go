package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// bitRot checks that a member never serves damaged data, whichever file is damaged.
type bitRot struct {
	common
	rate     int
	rounds   int
	files    string
	majority bool
}

func newBitRot() *bitRot {
	return &bitRot{
		common: common{
			name:    "bit-rot",
			summary: "damage every kind of file in every way; the member must repair it or refuse to run",
			Config:  harness.Config{Members: 3, Groups: 4, SnapshotCount: 20},
		},
		rate:   30,
		rounds: 1,
	}
}

func (s *bitRot) flags(f *flag.FlagSet) {
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.IntVar(&s.rounds, "rounds", s.rounds, "how often each kind of file is damaged in each way")
	f.StringVar(&s.files, "files", s.files, "comma-separated substrings that select kinds of files (default all)")
	f.BoolVar(&s.majority, "majority", s.majority,
		"roll two of three members back to older copies that look valid; must fail")
}

type bitRotRun struct {
	*harness.Run
	opt      *bitRot
	rng      *rand.Rand
	bulk     *workload.Bulk
	outcomes map[string]map[string]int // counts by kind of file and outcome
}

func (s *bitRot) execute(ctx context.Context, run *harness.Run) error {
	if run.Config.Kind != procs.Witan {
		return errors.New("only the data files of witan are known")
	}
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	watchers, err := clients.StartRootWatchers(ctx, false)
	if err != nil {
		return err
	}
	r := &bitRotRun{
		Run: run, opt: s, rng: run.Rand(1 << 35),
		outcomes: map[string]map[string]int{},
	}
	if r.bulk, err = clients.WriteBulk(ctx); err != nil {
		return err
	}
	mix := clients.StartMix(ctx, s.rate, opsPerKeySet)
	if s.majority {
		err = r.rollBackMajority(ctx)
	} else {
		err = r.damageAll(ctx)
	}
	mix.Stop()
	r.logOutcomes()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, 0)
}

// damageAll damages each selected kind of file in each way.
func (r *bitRotRun) damageAll(ctx context.Context) error {
	asked := strings.FieldsFunc(r.opt.files, func(c rune) bool { return c == ',' })
	n := 0
	for range r.opt.rounds {
		for _, file := range fault.FileKinds() {
			if len(asked) > 0 && !slices.ContainsFunc(asked, func(a string) bool { return strings.Contains(file.Name, a) }) {
				continue
			}
			for _, damage := range fault.Damages() {
				n++
				if err := r.damageOne(ctx, r.Cluster.Members[n%len(r.Cluster.Members)], &file, &damage); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// damageOne stops m, damages one of its files, restarts it and checks the outcome.
func (r *bitRotRun) damageOne(ctx context.Context, m *procs.Member, file *fault.FileKind, damage *fault.Damage) error {
	end := m.Kill
	if r.rng.IntN(3) == 0 {
		end = m.Stop
	}
	if err := end(); err != nil {
		return err
	}
	kept := filepath.Join(r.Config.Dir, "kept")
	if r.Config.Members == 1 {
		if err := errors.Join(os.RemoveAll(kept), m.Save(kept)); err != nil {
			return err
		}
	}
	damaged, what, err := fault.DamageFile(r.rng, m, file, damage)
	if err != nil {
		return err
	}
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	if err := m.Start(); err != nil {
		return err
	}
	if !damaged {
		r.countOutcome(file, "no such file")
		return r.awaitRecovered(ctx, m, what)
	}
	r.Report.CountFault("bit-rot")
	soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	if err := m.Ready(soon); err == nil {
		return r.checkSurvivor(ctx, m, file, tail, what)
	} else if m.Running() {
		return r.NotHealed(ctx, fmt.Errorf("%s: %s: %w", m.Name, what, err))
	}
	if err := fault.CheckExit(ctx, r.Run, m, tail, fault.DamageReasons()); err != nil {
		return err
	}
	r.countOutcome(file, "refused")
	r.Logf("%s refuses: %s", m.Name, what)
	if r.Config.Members == 1 {
		if err := errors.Join(m.Restore(kept), m.Start()); err != nil {
			return err
		}
	} else if err := fault.RestartEmpty(r.Run, m); err != nil {
		return err
	}
	return r.awaitRecovered(ctx, m, what)
}

// checkSurvivor checks a member that serves despite the damage.
func (r *bitRotRun) checkSurvivor(ctx context.Context, m *procs.Member, file *fault.FileKind, tail *procs.Tail, what string) error {
	lines, err := tail.Lines()
	if err != nil {
		return err
	}
	outcome := "harmless"
	for _, l := range lines {
		if strings.Contains(l, "it is set aside and rebuilt") {
			outcome = "rebuilt"
		}
	}
	r.countOutcome(file, outcome)
	r.Logf("%s serves (%s): %s", m.Name, outcome, what)
	return r.awaitRecovered(ctx, m, what)
}

// awaitRecovered waits until m serves correct data and votes in every group.
func (r *bitRotRun) awaitRecovered(ctx context.Context, m *procs.Member, what string) error {
	soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	if err := m.Ready(soon); err != nil {
		return r.NotHealed(ctx, fmt.Errorf("%s after %s: %w", m.Name, what, err))
	}
	if err := r.verifyBulk(soon, m, what); err != nil {
		return err
	}
	for r.Config.Members > 1 && !r.isFullVoter(soon, m) {
		if err := harness.Sleep(soon, 200*time.Millisecond); err != nil {
			return r.NotHealed(ctx, fmt.Errorf("%s after %s: it does not take part in every group", m.Name, what))
		}
	}
	return nil
}

// verifyBulk reads the bulk values through m. If that uncovers damage, m must exit, and must have
// all values after a restart.
func (r *bitRotRun) verifyBulk(ctx context.Context, m *procs.Member, what string) error {
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	for again := false; ; again = true {
		wrong, unread, err := r.bulk.Verify(ctx, m)
		if err != nil {
			return r.NotHealed(ctx, fmt.Errorf("%s after %s: %w", m.Name, what, err))
		}
		if again {
			wrong = append(wrong, unread...)
		}
		for _, w := range wrong {
			r.Report.Violatef("bit-rot", "%s after %s: %s", m.Name, what, w)
		}
		r.Report.Count("bulk read", r.bulk.Len())
		if again || len(unread) == 0 {
			return nil
		}
		r.Logf("%s has noticed: %s", m.Name, unread[0])
		if err := fault.CheckExit(ctx, r.Run, m, tail, []string{"start the member again"}); err != nil {
			return r.NotHealed(ctx, fmt.Errorf("%s after %s: %s: %w", m.Name, what, unread[0], err))
		}
		r.Report.Count("noticed when read", 1)
		if err := errors.Join(m.Start(), m.Ready(ctx)); err != nil {
			return r.NotHealed(ctx, fmt.Errorf("%s after %s: %w", m.Name, what, err))
		}
	}
}

func (r *bitRotRun) isFullVoter(ctx context.Context, m *procs.Member) bool {
	list, err := harness.Admin(m).Members(ctx)
	if err != nil {
		return false
	}
	return r.VotesEverywhere(ctx, m, harness.MemberID(list, m))
}

func (r *bitRotRun) countOutcome(file *fault.FileKind, what string) {
	if r.outcomes[file.Name] == nil {
		r.outcomes[file.Name] = map[string]int{}
	}
	r.outcomes[file.Name][what]++
}

func (r *bitRotRun) logOutcomes() {
	r.Logf("%-30s %8s %8s %8s %8s", "damaged", "harmless", "rebuilt", "refused", "none")
	for _, file := range fault.FileKinds() {
		if f := r.outcomes[file.Name]; f != nil {
			r.Logf("%-30s %8d %8d %8d %8d", file.Name, f["harmless"], f["rebuilt"], f["refused"], f["no such file"])
		}
	}
}

// rollBackMajority restores older copies of two of three members, keeping the current identity file
// that would reveal the rollback. The third member is wiped. Acknowledged writes are lost, and the
// checks must find that.
func (r *bitRotRun) rollBackMajority(ctx context.Context) error {
	if r.Config.Members != 3 {
		return errors.New("--majority is for three members")
	}
	two := r.Cluster.Members[:2]
	if err := r.Cluster.Kill(); err != nil {
		return err
	}
	for _, m := range two {
		if err := m.Save(filepath.Join(r.Config.Dir, m.Name+".old")); err != nil {
			return err
		}
	}
	if err := errors.Join(r.Cluster.Start(), r.WaitReady(ctx), harness.Sleep(ctx, 3*time.Second), r.Cluster.Kill()); err != nil {
		return err
	}
	for _, m := range two {
		identity, err := os.ReadFile(filepath.Join(m.DataDir, "identity.json"))
		if err != nil {
			return err
		}
		if err := m.Restore(filepath.Join(r.Config.Dir, m.Name+".old")); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(m.DataDir, "identity.json"), identity, 0o600); err != nil {
			return err
		}
		if err := m.Start(); err != nil {
			return err
		}
	}
	r.Report.CountFault("majority rolled back")
	soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	for _, m := range two {
		if err := m.Ready(soon); err != nil {
			return r.NotHealed(ctx, err)
		}
	}
	// Only the third member has the lost writes. Once it is wiped, the cluster looks healthy.
	if err := fault.RestartEmpty(r.Run, r.Cluster.Members[2]); err != nil {
		return err
	}
	return r.awaitRecovered(ctx, r.Cluster.Members[2], "the loss of its disk")
}
