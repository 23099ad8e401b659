// Package scenario combines workloads and faults into the tests that the torture command runs.
//
// Each scenario is a struct of its own options, with a constructor that sets their defaults. The
// suites quick, long and mustfind are scenarios that run other scenarios.
package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/report"
)

// Scenario is one test with its options. A value is good for one run.
type Scenario interface {
	// Describe returns the name of the scenario and a one-line summary.
	Describe() (name, summary string)

	shared() *common
	// flags registers the scenario's own options, with their current values as defaults.
	flags(*flag.FlagSet)
	// execute records violations in the run's report. An error means that the run was aborted.
	execute(context.Context, *harness.Run) error
}

// All returns every scenario with its default options, in the order of the README.
func All() []Scenario {
	return []Scenario{
		newKill(), newFailover(), newTTL(), newLeases(), newSlow(), newRollingRestart(), newLocks(), newDeadWaiters(), newRootWatch(), newLitmus(),
		newMembership(), newCoordinatorKill(), newDiskLoss(), newLeaderRemoval(), newReportedChange(),
		newPowerCut(), newFsyncError(), newDiskFull(), newCompactionDiskFull(), newSmallDisk(), newBitRot(),
		newPartition(), newNemesis(), newRollingUpgrade(), newSoak(), newDrills(), newLivedIn(),
		newQuick(), newLong(), newMustFind(),
	}
}

// Find returns the scenario with this name or alias, or nil.
func Find(name string) Scenario {
	for _, s := range All() {
		if s.shared().name == report.ScenarioName(name) {
			return s
		}
	}
	return nil
}

// Parse sets the options of s from command-line flags. After -h it returns flag.ErrHelp.
func Parse(s Scenario, args []string, stderr io.Writer) error {
	c := s.shared()
	f := flag.NewFlagSet("torture "+c.name, flag.ContinueOnError)
	f.SetOutput(stderr)
	c.commonFlags(f)
	s.flags(f)
	if err := f.Parse(args); err != nil {
		return err
	}
	return c.resolve()
}

// Run executes s in a temporary directory, and writes the progress and the report to out. Parse
// must have succeeded. An error concerns the directory, or a scenario without a report.
func Run(ctx context.Context, s Scenario, out io.Writer) (passed bool, err error) {
	c := s.shared()
	if c.Dir, err = os.MkdirTemp("", "torture-"); err != nil {
		return false, err
	}
	if c.serves {
		return true, serve(ctx, s, out)
	}
	fmt.Fprintf(out, "torture %s\n", c.headline())
	r := harness.NewRun(c.name, c.Config, out).Execute(ctx, s.execute)
	r.Print(out)
	return r.Pass, nil
}

func serve(ctx context.Context, s Scenario, out io.Writer) error {
	c := s.shared()
	run := harness.NewRun(c.name, c.Config, out)
	err := s.execute(ctx, run)
	run.Shutdown()
	if err != nil && ctx.Err() == nil && c.Keep {
		return fmt.Errorf("%w\nkept in %s", err, c.Dir)
	}
	return errors.Join(err, os.RemoveAll(c.Dir))
}
