package scenario

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/scenario/drill"
	"github.com/witan-kv/witan/scripts/torture/scenario/livedin"
)

// drills runs each drill on a cluster of its own, so that a broken program fails only the drill that broke it.
type drills struct {
	common
	only              []string // nil for all
	speed             float64
	witanctl, etcdutl string
}

func newDrills() *drills {
	return &drills{common: common{
		name: "drills", summary: "real programs keep running through disasters, and the alerts and doctor tell faults from health",
		Config: harness.Config{Members: 3, Groups: 1},
	}}
}

func (s *drills) flags(f *flag.FlagSet) {
	f.StringVar(&s.witanctl, "witanctl", "", "the operator's tool and the mirror (default beside witan, or bin/witanctl)")
	f.StringVar(&s.etcd, "etcd", "bin/test/etcd-3.7", "etcd 3.7: the source of the move, and the server of --kind etcd")
	f.StringVar(&s.etcdutl, "etcdutl", "bin/test/etcdutl-3.7", "restores for --kind etcd")
	f.Float64Var(&s.speed, "speed", 15, "divides the durations of Prometheus in the rows that have a fault; 1 is real time")
	var disasters, checks []string
	for _, d := range drill.All {
		disasters = append(disasters, d.Name)
	}
	for _, row := range livedin.Rows {
		checks = append(checks, row.Name)
	}
	help := fmt.Sprintf("run the drills with these comma-separated `names`: disasters (%s), or checks (%s)", strings.Join(disasters, ", "), strings.Join(checks, ", "))
	f.Func("only", help, func(names string) error {
		for name := range strings.SplitSeq(names, ",") {
			switch {
			case name == "disasters":
				s.only = append(s.only, disasters...)
			case name == "checks":
				s.only = append(s.only, checks...)
			case slices.Contains(disasters, name), slices.Contains(checks, name):
				s.only = append(s.only, name)
			default:
				return fmt.Errorf("there is no drill %q", name)
			}
		}
		return nil
	})
}

func (s *drills) execute(ctx context.Context, run *harness.Run) error {
	if s.Members == 1 || s.OtherBinary != "" {
		return errors.New("the drills need 3 or 5 members of one binary")
	}
	if s.speed < 1 {
		return fmt.Errorf("--speed is %g, not 1 or more", s.speed)
	}
	c, bin := s.Config, filepath.Dir(s.Binary)
	if c.Kind == procs.Etcd {
		c.Kind, bin = procs.Etcd37, "bin"
	}
	tools := drill.Tools{Witanctl: cmp.Or(s.witanctl, bin+"/witanctl"), Etcd: s.etcd, Etcdutl: s.etcdutl}
	for _, d := range drill.All {
		if s.only != nil && !slices.Contains(s.only, d.Name) {
			continue
		}
		if err := drill.Installed(ctx); err != nil {
			return err
		}
		if err := runDrill(ctx, run, d.Name, c, func(ctx context.Context, part *harness.Run) error { return d.Run(ctx, part, tools) }); err != nil {
			return err
		}
	}
	if err := livedin.Supports(c); err != nil && s.only == nil {
		run.Logf("the test of the checks is skipped: %v", err)
		return nil
	}
	for _, row := range livedin.Rows {
		if s.only != nil && !slices.Contains(s.only, row.Name) {
			continue
		}
		if err := runDrill(ctx, run, row.Name, c, func(ctx context.Context, part *harness.Run) error {
			return row.Run(ctx, part, tools.Witanctl, s.speed)
		}); err != nil {
			return err
		}
	}
	return nil
}

func runDrill(ctx context.Context, run *harness.Run, name string, c harness.Config, do func(context.Context, *harness.Run) error) error {
	c.Dir = filepath.Join(c.Dir, name)
	if err := cmp.Or(ctx.Err(), os.Mkdir(c.Dir, 0o700)); err != nil {
		return err
	}
	run.Logf("drill %s", name)
	run.Report.Merge(harness.NewRun(name, c, run.Progress).Execute(ctx, do))
	return nil
}
