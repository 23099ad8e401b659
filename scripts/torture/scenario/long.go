package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// long is the suite that runs for as long as it is given.
type long struct {
	common
	duration time.Duration
}

func newLong() *long {
	return &long{
		common: common{
			name:    "long",
			summary: "alternate nemesis runs on all cluster sizes with variants of other scenarios until the time is over",
			Config:  harness.Config{Members: 3, Groups: 4},
		},
		duration: time.Hour,
	}
}

func (s *long) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, "time after which no further part is started; 0 runs each part once")
}

// parts returns one cycle of the suite. No part has its default options, because make long runs each scenario with those.
func (s *long) parts() []Scenario {
	const ms = time.Millisecond
	nemesisOn := func(members, groups int, interval time.Duration) *nemesis {
		n := newNemesis()
		n.Members, n.Groups, n.SnapshotCount = members, groups, 500
		n.Interval, n.Duration, n.rate = interval, 2*time.Minute, 120
		return n
	}
	secured := func(n *nemesis) { n.secure = s.Kind == procs.Witan }
	return []Scenario{
		nemesisOn(3, 4, 500*ms),
		with(newRootWatch(), func(s *rootWatch) { s.faults, s.SnapshotCount = "kill,pause,stop", 300 }),
		nemesisOn(3, 1, 500*ms),
		with(newFailover(), func(s *failover) { s.Groups = 4 }),
		nemesisOn(5, 4, 450*ms),
		with(nemesisOn(3, 4, 500*ms), secured),
		with(newPowerCut(), func(s *powerCut) { s.Members, s.Groups = 3, 4 }),
		nemesisOn(1, 4, 700*ms),
		with(newPowerCut(), func(s *powerCut) { s.large = true }),
		nemesisOn(3, 4, 350*ms),
		with(newTTL(), func(s *ttl) { s.change, s.Groups = "kill", 4 }),
		nemesisOn(3, 1, 350*ms),
		nemesisOn(5, 1, 450*ms),
		nemesisOn(1, 1, 700*ms),
		with(nemesisOn(3, 1, 500*ms), secured),
		with(newFailover(), func(s *failover) { s.pause = true }),
	}
}

func (s *long) execute(ctx context.Context, run *harness.Run) error {
	for i := 0; i == 0 || run.Now() < s.duration || s.duration == 0 && i < len(s.parts()); i++ {
		parts := s.parts() // new values, because each is good for one run
		part := parts[i%len(parts)]
		r, err := runPart(ctx, run, &s.common, i, part)
		if err != nil {
			return err
		}
		r.PrintTable(run.Progress)
	}
	return nil
}
