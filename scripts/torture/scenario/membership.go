package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/scenario/reconfig"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// membershipOptions are embedded by the four scenarios that package membership implements.
type membershipOptions struct {
	common
	reconfig.Options
}

func membershipDefaults(name, summary string) membershipOptions {
	return membershipOptions{
		common: common{name: name, summary: summary, Config: harness.Config{Members: 3, Groups: 4}},
		Options: reconfig.Options{
			Rate:       20,
			MaxMembers: 5,
			// A group that loses its leader needs one election, or two after a split vote.
			MaxGap: workload.GapLimits{Cluster: 3 * time.Second, Group: 5 * time.Second},
		},
	}
}

func (s *membershipOptions) flags(f *flag.FlagSet) {
	f.IntVar(&s.Rate, "rate", s.Rate, rateHelp)
	f.IntVar(&s.MaxMembers, "grow", s.MaxMembers, "maximum number of members")
	f.DurationVar(&s.MaxGap.Cluster, "max-gap", s.MaxGap.Cluster, "longest allowed time without any write")
	f.DurationVar(&s.MaxGap.Group, "max-group-gap", s.MaxGap.Group, "longest allowed time without a write in one key group")
}

// memberRotation is the scenario "membership".
type memberRotation struct {
	membershipOptions
	replacements int
}

func newMembership() *memberRotation {
	return &memberRotation{membershipOptions: membershipDefaults("membership", "add, replace, move and remove members under load")}
}

func (s *memberRotation) flags(f *flag.FlagSet) {
	s.membershipOptions.flags(f)
	f.IntVar(&s.replacements, "replace", s.replacements, "number of members to replace (default each once)")
}

func (s *memberRotation) execute(ctx context.Context, run *harness.Run) error {
	return reconfig.Rotate(ctx, run, s.Options, s.replacements)
}

// membershipRounds is a scenario that repeats one kind of membership fault.
type membershipRounds struct {
	membershipOptions
	rounds int
	script func(ctx context.Context, run *harness.Run, opt reconfig.Options, rounds int) error
}

func newCoordinatorKill() *membershipRounds {
	opt := membershipDefaults("coordinator-kill", "kill the member that executes a membership change, after a random step")
	return &membershipRounds{membershipOptions: opt, rounds: 20, script: reconfig.KillCoordinators}
}

func newDiskLoss() *membershipRounds {
	opt := membershipDefaults("disk-loss", "wipe or roll back disks; members must replace themselves or be rejected")
	return &membershipRounds{membershipOptions: opt, rounds: 2, script: reconfig.LoseDisks}
}

func newLeaderRemoval() *membershipRounds {
	opt := membershipDefaults("leader-removal", "remove a paused leader while another member is killed, then resume it")
	opt.Members = 5
	return &membershipRounds{membershipOptions: opt, rounds: 5, script: reconfig.RemoveLeaders}
}

func (s *membershipRounds) flags(f *flag.FlagSet) {
	s.membershipOptions.flags(f)
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of rounds")
}

func (s *membershipRounds) execute(ctx context.Context, run *harness.Run) error {
	return s.script(ctx, run, s.Options, s.rounds)
}
