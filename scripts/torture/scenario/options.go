package scenario

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strconv"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// common holds what all scenarios have. Each scenario embeds it.
type common struct {
	name, summary string
	harness.Config
	wantsSeam  bool   // prefer bin/witan-torture to bin/witan
	serves     bool   // it has no report, and an interrupt is no failure
	binaryFlag string // value of --binary; Config.Binary is the resolved path
	etcd       string // the default server of --kind etcd, if not the one on PATH
	v3Flag     *bool  // value of --v3, or nil if it was not given

	// A scenario that draws its cluster has no Members and Groups by default. resolve sets shape, unless a suite has.
	draws bool
	shape harness.Shape
}

func (c *common) Describe() (name, summary string) { return c.name, c.summary }

func (c *common) shared() *common { return c }

func (c *common) headline() string {
	line := fmt.Sprintf("%s seed=%d kind=%s members=%d groups=%d", c.name, c.Seed, c.Kind, c.Members, c.Groups)
	if c.OtherBinary != "" {
		line += fmt.Sprintf(" binary=%s other-binary=%s", c.Binary, c.OtherBinary)
	}
	return line
}

func (c *common) commonFlags(f *flag.FlagSet) {
	f.Uint64Var(&c.Seed, "seed", rand.Uint64()>>1, "seed of all random choices")
	f.IntVar(&c.Members, "members", c.Members, "members: 1, 3 or 5; without it, power-cut draws its cluster from the seed")
	f.IntVar(&c.Groups, "groups", c.Groups, "key groups (witan)")
	f.StringVar((*string)(&c.Kind), "kind", string(procs.Witan), "witan or etcd")
	f.StringVar(&c.binaryFlag, "binary", "", "server to run (default bin/witan, bin/witan-torture if the scenario can use it, or etcd)")
	f.StringVar(&c.OtherBinary, "other-binary", "", "server that every second member runs instead, for a cluster of mixed versions; rolling-upgrade starts all on it")
	f.IntVar(&c.SnapshotCount, "snapshot-count", c.SnapshotCount, "passed to the server unless 0")
	f.Func("server-flag", "passed to the server; may be repeated", func(s string) error {
		c.ServerFlags = append(c.ServerFlags, s)
		return nil
	})
	f.BoolFunc("v3", "test the v3 API too (default true for witan)", func(s string) error {
		on, err := strconv.ParseBool(s)
		c.v3Flag = &on
		return err
	})
	f.BoolVar(&c.Uses, "uses", true, "nemesis, rolling-upgrade and soak: test the routes of locks, queues and topics too (witan)")
	f.DurationVar(&c.Slack, "slack", c.Slack, "more time for the cluster to start, heal and converge, on a busy machine")
	f.BoolVar(&c.Keep, "keep", true, "keep data, logs and the history if the run fails")
}

// resolve validates the options and locates the binaries. It reports all problems at once.
func (c *common) resolve() error {
	var errs []error
	if c.Members != 1 && c.Members != 3 && c.Members != 5 && (c.Members != 0 || !c.draws) {
		errs = append(errs, fmt.Errorf("--members is %d, not 1, 3 or 5", c.Members))
	}
	if c.Groups < 0 || c.Groups == 0 && !c.draws {
		errs = append(errs, fmt.Errorf("--groups is %d, not 1 or more", c.Groups))
	}
	switch c.Kind {
	case procs.Witan:
	case procs.Etcd:
		c.Groups = 1
	default:
		errs = append(errs, fmt.Errorf("--kind is %q, not witan or etcd", c.Kind))
	}
	if c.V3 = c.Kind == procs.Witan; c.v3Flag != nil {
		c.V3 = *c.v3Flag
	}
	c.Uses = c.Uses && c.Kind == procs.Witan
	if c.draws {
		c.resolveShape()
	}
	locate := func(flag, binary string) string {
		path, err := exec.LookPath(binary)
		if err != nil && !errors.Is(err, exec.ErrDot) {
			errs = append(errs, fmt.Errorf("%s: %w", flag, err))
		}
		return path
	}
	c.Binary = locate("--binary", cmp.Or(c.binaryFlag, c.defaultBinary()))
	if c.OtherBinary != "" {
		c.OtherBinary = locate("--other-binary", c.OtherBinary)
		if c.Members == 1 {
			errs = append(errs, errors.New("--other-binary needs more than one member"))
		}
	}
	return errors.Join(errs...)
}

// resolveShape lets the seed choose the cluster. --members asks for equal voters instead. So does a run of mixed
// versions, and one without witan's v3 API, through which learners and users are added.
func (c *common) resolveShape() {
	switch {
	case c.Members != 0 || c.Kind != procs.Witan || c.OtherBinary != "" || !c.V3:
		c.shape = harness.PlainShape(cmp.Or(c.Members, 1), 0, 1)
	case c.shape.Voters == 0:
		c.shape = harness.DrawShape(c.Seed)
	}
	c.shape.Groups = cmp.Or(c.Groups, c.shape.Groups)
	c.Members, c.Groups = len(c.shape.Machines), c.shape.Groups
}

func (c *common) defaultBinary() string {
	switch {
	case c.Kind == procs.Etcd:
		return cmp.Or(c.etcd, "etcd")
	case c.wantsSeam && procs.HasSeam("bin/witan-torture"):
		return "bin/witan-torture"
	}
	return "bin/witan"
}

// Help texts of flags that several scenarios have.
const (
	durationHelp      = "time under load"
	rateHelp          = "operations per second and client"
	secureHelp        = "use mutual TLS on all ports, and users on both APIs (witan)"
	roundRobinHelp    = "comma-separated faults, applied to each member in turn: kill, pause, stop"
	plainAsQuorumHelp = "send quorum reads as plain reads; must fail"
)

// opsPerKeySet is the number of operations after which a workload.Mix moves on to new keys.
const opsPerKeySet = 2000
