package scenario

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
	"github.com/witan-kv/witan/scripts/torture/report"
)

// with returns s after change has adjusted its options.
func with[S Scenario](s S, change func(S)) S {
	change(s)
	return s
}

// inherit makes c the i-th part of a suite. The part gets the suite's servers, and a seed and a
// directory of its own.
func (c *common) inherit(suite *common, i int) error {
	c.Seed, c.Dir = suite.Seed+uint64(i), filepath.Join(suite.Dir, strconv.Itoa(i))
	c.Kind, c.binaryFlag, c.ServerFlags, c.Keep = suite.Kind, suite.binaryFlag, suite.ServerFlags, suite.Keep
	c.Slack, c.Uses = suite.Slack, suite.Uses
	if suite.OtherBinary != "" { // a suite of mixed versions draws no shapes
		c.Members = max(c.Members, 1)
	}
	if c.v3Flag = suite.v3Flag; c.Members > 1 {
		c.OtherBinary = suite.OtherBinary
	}
	if err := c.resolve(); err != nil {
		return err
	}
	return os.MkdirAll(c.Dir, 0o700)
}

// runPart executes the i-th part of a suite and merges its report into that of the suite's run.
func runPart(ctx context.Context, run *harness.Run, suite *common, i int, part Scenario) (*report.Report, error) {
	c := part.shared()
	if err := c.inherit(suite, i); err != nil {
		return nil, err
	}
	run.Logf("%s", c.headline())
	r := harness.NewRun(c.name, c.Config, run.Progress).Execute(ctx, part.execute)
	run.Report.Merge(r)
	return r, ctx.Err()
}

// needsV3 reports whether a scenario cannot run without the v3 API.
func needsV3(s Scenario) bool {
	switch s.(type) {
	case *leases, *rollingRestart, *reportedChange:
		return true
	}
	return false
}

// unsupported returns the reason why a part of quick or mustfind has to be skipped here, or nil.
func unsupported(suite *common, part Scenario) error {
	if needsV3(part) && !suite.V3 {
		return errors.New("it needs --v3")
	}
	switch s := part.(type) {
	case *leases:
		if s.Members == 1 {
			return errors.New("it needs more than one member")
		}
	case *ttl:
		if s.clock != "" {
			return s.RequireSeam()
		}
	}
	return CheckMachine(part)
}

// CheckMachine returns the reason why this machine cannot run s, or nil. Faults of disks need root and FUSE.
func CheckMachine(s Scenario) error {
	switch s.(type) {
	case *powerCut, *fsyncError, *slow, *diskFull, *compactionDiskFull, *smallDisk, *long:
		return powerfs.Possible()
	}
	return nil
}
