package mirror

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// options are the flags that say what to do.
type options struct {
	follow, verifyOnly, overwrite bool
	stateFile, stateKey           string
	migrate                       bool          // report when clients can switch
	untilQuiet                    time.Duration // 0 follows until a signal comes
	fromV3, toV3                  bool          // the API of each side
	noLeases                      bool          // keys of v3 are copied without their leases

	// These are for make-mirror.
	keepExtra  bool   // keys that only the destination has stay
	silent     bool   // steps are not reported
	startAfter uint64 // the revision up to which all counts as copied
}

// cluster is what a job needs of either side.
type cluster interface {
	// identity names the cluster, the API and the prefix in the state.
	identity() string
	// index returns the current index of v2, or revision of v3.
	index(ctx context.Context) (uint64, error)
}

// target is a destination that can hold the state. The keys are absolute.
type target interface {
	cluster
	// readKey returns fs.ErrNotExist for a missing key.
	readKey(ctx context.Context, key string) ([]byte, error)
	writeKey(ctx context.Context, key string, value []byte) error
}

// copier is the part of a job that depends on the source's API.
type copier interface {
	// verify prints the differences and changes no key. It fails if there are any.
	verify(ctx context.Context) error
	// copyAll makes the destination equal to the source at one index.
	copyAll(ctx context.Context) error
	// checkSwitch compares both sides, and reports whether clients can switch.
	checkSwitch(ctx context.Context) error
	// startFollowing resumes, or copies first, and follows until something fails.
	startFollowing(ctx context.Context) error
}

// job is one run of a command, with any API on either side. Other goroutines than the one that
// runs it may only warn.
type job struct {
	options
	app      *cli.App
	progress *cli.Progress
	from     cluster
	to       target

	state   state
	started bool // this copy has written to the destination, now or in an earlier run
	applied int  // events, for the progress line
	safe    bool // the switch was reported safe, and the source has not changed since
	warned  sync.Map
}

func (j *job) run(ctx context.Context, c copier) error {
	defer j.progress.Clear()
	if j.verifyOnly {
		return c.verify(ctx)
	}
	if err := j.loadState(ctx); err != nil {
		return err
	}
	if j.follow {
		return j.keepFollowing(ctx, c)
	}
	if err := j.checkState(ctx); err != nil {
		return err
	}
	if err := c.copyAll(ctx); err != nil || !j.migrate {
		return err
	}
	if err := c.checkSwitch(ctx); err != nil || j.safe {
		return err
	}
	return errors.New("the keys changed during the copy; stop the writers, or use --follow")
}

// unit returns what the source counts its changes in.
func (j *job) unit() string {
	if j.fromV3 {
		return "revision"
	}
	return "index"
}

// wouldOverwrite is the refusal of a first copy that would destroy a key.
func wouldOverwrite(key string) error {
	return fmt.Errorf("the destination has data that would be changed or removed, such as %q; --verify lists it, --overwrite allows it", key)
}
