// Package fault injects faults into a running cluster and heals them.
//
// Each family of faults has its own file. The [Nemesis] draws from all families at random.
// Scenarios that need one fault at a chosen moment use the exported primitives, such as [Disks] and
// [Network].
package fault

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// family is a set of faults with the same requirements.
type family struct {
	name string
	// possible returns the reason why the faults cannot be injected in this run, or nil. Optional.
	possible func(*harness.Config) error
	// prepare adjusts the cluster's configuration before it boots. Optional.
	prepare func(*Nemesis, *procs.Config) error
	kinds   []kind
}

// kind is one kind of fault.
type kind struct {
	name      string
	weight    int           // relative frequency
	low, high time.Duration // range of the time between injecting and healing
	inject    injectFunc
}

// injectFunc injects a fault and confirms that it took effect. The healFunc is nil if there is
// nothing to heal. Any error other than errSkipped aborts the run. Both functions are called on the
// goroutine of the nemesis and must return quickly.
type injectFunc func(context.Context, *Nemesis) (healFunc, error)

// healFunc ends a fault. It is called again for as long as it returns errNotYet.
type healFunc func(context.Context) error

var (
	// errSkipped means that no member or link was available, or that the fault had no effect.
	errSkipped = errors.New("the fault had no target or no effect")
	errNotYet  = errors.New("not healed yet")
)

// families returns all faults. Their order and weights determine what a seed draws.
func families() []family {
	return []family{
		processFaults(), memberFaults(), diskFaults(), networkFaults(), clockFaults(),
		leadershipFaults(), snapshotFaults(), limitFaults(), bitRotFaults(), gatewayFaults(),
	}
}

// Names lists the families and their kinds, for usage messages.
func Names() string {
	var out []string
	for _, f := range families() {
		var kinds []string
		for _, k := range f.kinds {
			kinds = append(kinds, k.name)
		}
		out = append(out, fmt.Sprintf("%s (%s)", f.name, strings.Join(kinds, ", ")))
	}
	return strings.Join(out, "; ")
}
