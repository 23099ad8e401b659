// Package drill keeps real programs running while an operator follows the manual through a disaster.
//
// A drill passes when the programs work again without a restart, not when the store is healthy. Each drill but
// that of the archive also runs on etcd 3.7, which shows that it asks no more than etcd gives.
package drill

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// Drill is one disaster, and the operator's way out of it.
type Drill struct {
	Name string

	steps       func(*site, context.Context) error
	flags       []string // for all members
	fromEtcd    bool     // the cluster begins as etcd
	keepsQuorum bool     // so PostgreSQL must stay the primary
	archives    bool     // all members have --backup-continuous, which etcd lacks
}

// All lists the drills.
var All = []Drill{
	{Name: "replace", steps: (*site).replace, keepsQuorum: true, flags: shortLog},
	{Name: "cut-off", steps: (*site).startCutOff, keepsQuorum: true},
	{Name: "move", steps: (*site).moveIn, fromEtcd: true},
	{Name: "recover", steps: (*site).recoverSurvivor},
	{Name: "restore", steps: (*site).restoreBackup},
	{Name: "archive", steps: (*site).restoreArchive, archives: true},
}

// Tools has the paths of the binaries beside the server.
type Tools struct{ Witanctl, Etcd, Etcdutl string }

// site is a cluster with the programs that depend on it.
type site struct {
	*harness.Run
	tools    Tools
	network  fault.Network
	programs []*program // those that have not failed
	patroni  *program
	grpcio   *program
	round    int               // numbers the tokens
	seen     map[string]uint64 // the last value of each number that may not fall
}

// Run boots a cluster and performs the drill. A program that stays broken is a violation in the run's report. An
// error means that the set-up or a step of the operator failed.
func (d Drill) Run(ctx context.Context, run *harness.Run, tools Tools) error {
	if d.archives && run.Config.Kind != procs.Witan {
		run.Logf("skipped: etcd has no archive")
		return nil
	}
	s := &site{Run: run, tools: tools, seen: map[string]uint64{}}
	if err := s.boot(ctx, d); err != nil {
		return err
	}
	for _, start := range []func(context.Context) error{s.startPatroni, s.startScripts, s.startGoClient, s.startWorker, s.startMirrors} {
		if err := start(ctx); err != nil {
			return err
		}
	}
	if s.checkPrograms(ctx, "before the disaster", nil); len(s.Report.Violations) > 0 {
		return fmt.Errorf("the programs do not work on a healthy %s", s.Cluster.Kind())
	}
	s.checkNumbers(ctx)
	s.Report.CountFault(d.Name)
	if err := d.steps(s, ctx); err != nil {
		return err
	}
	s.checkNumbers(ctx)
	s.checkPrograms(ctx, "afterwards", nil)
	if line := demotion.FindString(s.patroni.process.Log()); d.keepsQuorum && line != "" {
		s.Report.Violatef("patroni", "the store kept its quorum, but: %s", line)
	}
	return nil
}

// boot starts the cluster, and restarts it so that its terms are higher than a new cluster's.
func (s *site) boot(ctx context.Context, d Drill) (err error) {
	c := s.Config.Cluster()
	if d.fromEtcd {
		c.Kind, c.Binary = procs.Etcd37, s.tools.Etcd
	}
	c.Extra = slices.Concat(d.flags, c.Extra)
	if d.archives {
		c.Extra = append(c.Extra, "--backup-continuous", "--backup-dir", s.file(archiveDir))
	}
	s.network.Attach(s.Run, &c)
	if s.Cluster, err = procs.New(c); err != nil {
		return err
	}
	s.Defer(s.Cluster.Close)
	for range 2 {
		if err := cmp.Or(s.start(ctx, s.Cluster.Members...), s.Cluster.Kill()); err != nil {
			return err
		}
	}
	return s.start(ctx, s.Cluster.Members...)
}

func (s *site) file(name string) string { return filepath.Join(s.Config.Dir, name) }

// endpoints returns the client URLs with commas between them.
func (s *site) endpoints() string { return strings.Join(s.ClientURLs(), ",") }

// addresses is endpoints without the scheme.
func (s *site) addresses() string { return strings.ReplaceAll(s.endpoints(), "http://", "") }
