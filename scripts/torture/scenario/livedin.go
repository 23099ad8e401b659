package scenario

import (
	"cmp"
	"context"
	"flag"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/scenario/livedin"
)

// livedIn checks nothing. It leaves a cluster to a person.
type livedIn struct {
	common
	options livedin.Options
}

func newLivedIn() *livedIn {
	return &livedIn{common: common{
		name: "lived-in", summary: "runs the cluster that a user has after a week, for you to try things on",
		Config: harness.Config{Members: 3, Groups: 1}, serves: true,
	}}
}

func (s *livedIn) flags(f *flag.FlagSet) {
	f.StringVar(&s.options.Witanctl, "witanctl", "", "the operator's tool (default beside witan)")
	f.BoolVar(&s.options.Week, "week", false, "archive to a bucket with 30 ms of latency, beside a generated week of another cluster")
	f.DurationVar(&s.options.Duration, "duration", time.Hour, "time after which the cluster stops and is deleted")
}

func (s *livedIn) execute(ctx context.Context, run *harness.Run) error {
	s.options.Witanctl = cmp.Or(s.options.Witanctl, filepath.Join(filepath.Dir(s.Binary), "witanctl"))
	return livedin.Serve(ctx, run, s.options)
}
