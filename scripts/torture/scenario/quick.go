package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// quick is the suite that CI runs for every commit.
type quick struct{ common }

func newQuick() *quick {
	return &quick{common{
		name:    "quick",
		summary: "run short versions of the main scenarios; takes a few minutes",
		Config:  harness.Config{Members: 3, Groups: 4, Slack: 30 * time.Second}, // CI machines are busy
	}}
}

func (*quick) flags(*flag.FlagSet) {}

// parts covers one and three members, one and four key groups, and TLS with users.
func (s *quick) parts() []Scenario {
	relaxed := workload.GapLimits{Cluster: 10 * time.Second, Group: 20 * time.Second} // CI machines are busy
	canBeSecure := s.Kind == procs.Witan
	return []Scenario{
		with(newKill(), func(s *kill) { s.Groups, s.duration, s.SnapshotCount = 1, 5*time.Second, 100 }),
		with(newKill(), func(s *kill) { s.Members, s.Groups, s.duration = 1, 4, 3*time.Second }),
		with(newRootWatch(), func(s *rootWatch) { s.duration = 5 * time.Second }),
		with(newTTL(), func(s *ttl) { s.keys, s.duration, s.change = 200, 3*time.Second, "kill" }),
		with(newLitmus(), func(s *litmus) { s.Groups, s.duration, s.rounds = 4, 6*time.Second, 1000 }),
		with(newMembership(), func(s *memberRotation) { s.MaxMembers, s.replacements, s.MaxGap = 4, 1, relaxed }),
		with(newCoordinatorKill(), func(s *membershipRounds) { s.MaxMembers, s.rounds, s.MaxGap = 4, 2, relaxed }),
		with(newPowerCut(), func(s *powerCut) { s.rounds, s.shape = 2, harness.PlainShape(1, 1, 1) }),
		with(newPowerCut(), func(s *powerCut) { s.rounds, s.Members, s.Groups, s.large = 3, 1, 1, true }),
		with(newNemesis(), func(s *nemesis) {
			s.Duration, s.Interval, s.Overlap, s.SnapshotCount = 20*time.Second, 800*time.Millisecond, 2, 200
		}),
		with(newNemesis(), func(s *nemesis) {
			s.Groups, s.Duration, s.Interval, s.Overlap = 1, 20*time.Second, 800*time.Millisecond, 2
			s.secure = canBeSecure
		}),
		with(newLeases(), func(s *leases) { s.rounds = 2 }),
		with(newRollingRestart(), func(s *rollingRestart) { s.rounds, s.pause = 1, 500*time.Millisecond }),
		with(newReportedChange(), func(s *reportedChange) { s.rounds, s.cases = 1, "removed-kill-all,unlisted,learners" }),
	}
}

func (s *quick) execute(ctx context.Context, run *harness.Run) error {
	for i, part := range s.parts() {
		if err := unsupported(&s.common, part); err != nil {
			run.Logf("skipping %s: %v", part.shared().name, err)
			continue
		}
		if _, err := runPart(ctx, run, &s.common, i, part); err != nil {
			return err
		}
	}
	return nil
}
