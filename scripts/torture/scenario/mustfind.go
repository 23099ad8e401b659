package scenario

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/report"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// mustFind is the suite that tests the checks themselves.
type mustFind struct {
	common
	duration time.Duration
}

func newMustFind() *mustFind {
	return &mustFind{
		common: common{
			name:      "mustfind",
			summary:   "break each guarantee on purpose; passes if the checks notice every time",
			Config:    harness.Config{Members: 3, Groups: 1},
			wantsSeam: true,
		},
		duration: 5 * time.Second,
	}
}

func (s *mustFind) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, "time under load of most mutants")
}

// mutant is a scenario whose options break a guarantee on purpose.
type mutant struct {
	name     string
	checks   []string // at least one of them must report a violation
	scenario Scenario
}

func (s *mustFind) mutants() []mutant {
	d := s.duration
	mutatedNemesis := func(mutation string, corruption apiclient.Corruption) Scenario {
		n := newNemesis()
		n.Duration, n.Faults, n.Mutation, n.clientMutations.Corruption = d, "kill", mutation, corruption
		return n
	}
	out := []mutant{
		{"plain-as-quorum", []string{"linearizable", "realtime", "quorum-read"},
			with(newKill(), func(s *kill) { s.plainAsQuorum, s.duration = true, 10*time.Second })},
		{"mutation unhealed", []string{"liveness"}, mutatedNemesis("unhealed", "")},
		{"mutation crash", []string{"log-file"}, mutatedNemesis("crash", "")},
		{"unfenced", []string{"fence"},
			with(newLocks(), func(s *locks) { s.unfenced, s.faults, s.duration = true, "none", 15*time.Second })},
		{"blind", []string{"append"},
			with(newLocks(), func(s *locks) { s.blind, s.faults, s.duration = true, "none", d })},
		{"clock wrong", []string{"ttl"},
			with(newTTL(), func(s *ttl) { s.clock, s.keys, s.duration = "wrong", 200, d })},
		{"mutation leak", []string{"resources"}, mutatedNemesis("leak", "")},
		{"silent-disk", []string{"stop"},
			with(newFsyncError(), func(s *fsyncError) { s.silent, s.rounds = true, 1 })},
		{"lying-disk", []string{"durable"},
			with(newPowerCut(), func(s *powerCut) { s.Members, s.ignoreSync, s.rounds = 1, true, 2 })},
	}
	checks := map[apiclient.Corruption][]string{
		apiclient.LostWrite:     {"log", "durable"},
		apiclient.WrittenTwice:  {"log"},
		apiclient.RejectedWrite: {"log"},
		apiclient.OtherVersion:  {"chain"},
		apiclient.OldRead:       {"linearizable", "quorum-read"},
		apiclient.SameIndex:     {"unique"},
		apiclient.EarlierHeader: {"connection"},
		apiclient.WrongName:     {"names"},
		apiclient.DroppedEvent:  {"watch"},
		apiclient.RepeatedEvent: {"watch"},
		apiclient.SwappedEvents: {"watch"},
		apiclient.WrongEvent:    {"watch", "log"},
	}
	for _, c := range apiclient.Corruptions() {
		out = append(out, mutant{"corruption " + string(c), checks[c], mutatedNemesis("", c)})
	}
	return append(out, v3Mutants()...)
}

func v3Mutants() (out []mutant) {
	checks := map[workload.V3Corruption]string{
		workload.V3LostWrite:      "v3-durable",
		workload.V3OldRead:        "v3-linearizable",
		workload.V3SplitTxn:       "v3-atomic",
		workload.V3DroppedEvents:  "v3-watch",
		workload.V3SplitRevision:  "v3-watch",
		workload.V3EarlyProgress:  "v3-progress",
		workload.V3LostRenewal:    "v3-lease-early",
		workload.V3SharedLock:     "v3-lock",
		workload.V3LostRevocation: "v3-revocation",
	}
	for _, c := range workload.V3Corruptions() {
		out = append(out, mutant{"v3 " + string(c), []string{checks[c]}, with(newLeases(), func(s *leases) {
			s.corruption, s.rounds, s.secure = c, 1, c == workload.V3LostRevocation
		})})
	}
	return out
}

func (s *mustFind) execute(ctx context.Context, run *harness.Run) error {
	for i, m := range s.mutants() {
		c := m.scenario.shared()
		c.Members, c.Groups = s.Members, s.Groups
		if err := c.inherit(&s.common, i); err != nil {
			return err
		}
		c.Keep = false // the run is expected to fail
		if err := unsupported(&s.common, m.scenario); err != nil {
			run.Logf("skipping %s: %v", m.name, err)
			continue
		}
		r := harness.NewRun(c.name, c.Config, io.Discard).Execute(ctx, m.scenario.execute)
		if err := ctx.Err(); err != nil {
			return err
		}
		checkDetected(run, &m, r)
	}
	return nil
}

// checkDetected records a violation unless one of the mutant's checks found something in r.
func checkDetected(run *harness.Run, m *mutant, r *report.Report) {
	run.Report.AddPart(r)
	run.Report.Count("mutants", 1)
	for _, want := range m.checks {
		for _, v := range r.Violations {
			if v.Check == want {
				run.Logf("%-26s %d found by %s: %s", m.name, r.Checked["violations of "+want], want, v.Detail)
				return
			}
		}
	}
	run.Report.Violate(check.Violation{Check: "must-find", Detail: fmt.Sprintf("%s, seed %d: none of %s noticed anything (%d violations, %s)",
		m.name, r.Seed, strings.Join(m.checks, ", "), len(r.Violations), strings.Join(r.Inconclusive, "; "))})
}
