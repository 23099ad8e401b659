package scenario

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/scenario/drill"
)

// drills runs each drill on a cluster of its own, so that a broken program fails only the drill that broke it.
type drills struct {
	common
	chosen            []drill.Drill
	witanctl, etcdutl string
}

func newDrills() *drills {
	return &drills{chosen: drill.All, common: common{
		name: "drills", summary: "real programs keep running while an operator replaces, moves, recovers and restores",
		Config: harness.Config{Members: 3, Groups: 1},
	}}
}

func (s *drills) flags(f *flag.FlagSet) {
	f.StringVar(&s.witanctl, "witanctl", "", "the operator's tool and the mirror (default beside witan, or bin/witanctl)")
	f.StringVar(&s.etcd, "etcd", "bin/test/etcd-3.7", "etcd 3.7: the source of the move, and the server of --kind etcd")
	f.StringVar(&s.etcdutl, "etcdutl", "bin/test/etcdutl-3.7", "restores for --kind etcd")
	f.Func("only", "run one `drill`: replace, cut-off, move, recover, restore or archive", func(name string) error {
		i := slices.IndexFunc(drill.All, func(d drill.Drill) bool { return d.Name == name })
		if i < 0 {
			return errors.New("no such drill")
		}
		s.chosen = drill.All[i : i+1]
		return nil
	})
}

func (s *drills) execute(ctx context.Context, run *harness.Run) error {
	if s.Members == 1 || s.OtherBinary != "" {
		return errors.New("the drills need 3 or 5 members of one binary")
	}
	c, bin := s.Config, filepath.Dir(s.Binary)
	if c.Kind == procs.Etcd {
		c.Kind, bin = procs.Etcd37, "bin"
	}
	tools := drill.Tools{Witanctl: cmp.Or(s.witanctl, bin+"/witanctl"), Etcd: s.etcd, Etcdutl: s.etcdutl}
	if err := drill.Installed(ctx); err != nil {
		return err
	}
	for _, d := range s.chosen {
		c.Dir = filepath.Join(s.Dir, d.Name)
		if err := cmp.Or(ctx.Err(), os.Mkdir(c.Dir, 0o700)); err != nil {
			return err
		}
		run.Logf("drill %s", d.Name)
		run.Report.Merge(harness.NewRun(d.Name, c, run.Progress).Execute(ctx, func(ctx context.Context, part *harness.Run) error {
			return d.Run(ctx, part, tools)
		}))
	}
	return nil
}
