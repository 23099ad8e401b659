package mirror

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// options are the flags that say what to do.
type options struct {
	follow, verifyOnly, overwrite bool
	stateFile, stateKey           string
	migrate                       bool          // report when clients can switch
	untilQuiet                    time.Duration // 0 follows until a signal comes
	accept                        []string      // kinds of losses that leave a switch safe
	fromV3, toV3                  bool          // the API of each side
	noLeases                      bool          // keys of v3 are copied without their leases

	// These are for make-mirror.
	keepExtra  bool   // keys that only the destination has stay
	silent     bool   // steps are not reported
	startAfter uint64 // the revision up to which all counts as copied
}

// cluster is what a copier needs of either side.
type cluster interface {
	// identity names the cluster, the API and the prefix in the state.
	identity() string
	// index returns the current index of v2, or revision of v3.
	index(ctx context.Context) (uint64, error)
}

// source is the cluster that is copied.
type source interface {
	cluster
	// identify notes the id of the cluster that the endpoints lead to now.
	identify(ctx context.Context) error
}

// target is a destination.
type target interface {
	cluster
	absolute(key string) string
	// readKey and writeKey are for the state, and take an absolute key. readKey returns fs.ErrNotExist for a missing one.
	readKey(ctx context.Context, key string) ([]byte, error)
	writeKey(ctx context.Context, key string, value []byte) error
}

// ends are the part of a copy that depends on the APIs.
type ends interface {
	// read takes the source as it is, or as it began if first is the first index of its origin.
	read(ctx context.Context, first uint64) (snapshot, error)
	// lookUpSource reads a key at an index, or with 0 as it is. It returns nil for a missing key.
	lookUpSource(ctx context.Context, key string, at uint64) (*node, error)
	// checkSource fails if the source has nothing to copy.
	checkSource(ctx context.Context, s snapshot) error
	// write saves the state as unknown, and then makes the changes of a merge. It adds the keys to the fingerprint.
	write(ctx context.Context, s snapshot) (size, writes int, _ error)
	// copyTTLs brings the TTLs up to date after write. Its failure leaves the copy valid.
	copyTTLs(ctx context.Context, s snapshot) error
	// leaseDifferences returns what differs besides the keys.
	leaseDifferences(ctx context.Context) ([]difference, error)
	// settle copies what has made no event, after the keys were found equal. It reports whether that still holds.
	settle(ctx context.Context, result comparison) (bool, error)
	// judge adds what a switch changes or loses of the copied keys, after settle.
	judge(ctx context.Context, result comparison, v *verdict) error
	// content describes a copy of size nodes.
	content(size int) string

	// watch adds the source's events from after an index, until it fails.
	watch(ctx context.Context, after uint64, f *feed) error
	// resume prepares for the events after the state's index.
	resume(ctx context.Context) error
	// apply writes events to the destination, and saves the state.
	apply(ctx context.Context, events []event) error
	// poll copies changes that make no event. It is called at every tick.
	poll(ctx context.Context) error

	// The remaining methods are for switched.go.

	// prepareGuarded decides which removals are left to the destination, and sets their field expired.
	prepareGuarded(ctx context.Context, events []event) error
	// lookUpDestination returns nil for a missing key.
	lookUpDestination(ctx context.Context, key string) (*node, error)
	// listDestination returns a directory and all below it.
	listDestination(ctx context.Context, dir string) (tree, error)
	// isRenewed reports whether a client keeps a copy alive that was left to expire, and whose index is unchanged.
	isRenewed(ctx context.Context, got *node) (bool, error)
}

// copier is one run of a command, with any API on either side. Other goroutines than the one that
// runs it may only warn.
type copier struct {
	options
	app      *cli.App
	progress *cli.Progress
	from     source
	to       target
	ends     ends
	survey   *survey        // only for migrate
	stats    *client.Client // of the source, whichever API is copied

	founding string // of the source, or "" if unknown; it does not change while a feed runs
	copied   uint64 // state.Index, also after that was reset for a new comparison
	gap      bool   // the source's history has not reached back to it

	fingerprint fingerprint
	savedOrigin savedOrigin // what is stored beside the state
	originDue   time.Time   // when a follower next saves the fingerprint

	state    state
	started  bool     // this copy has written to the destination, now or in an earlier run
	applied  int      // events, for the progress line
	safe     bool     // the switch was reported safe, and the source has not changed since
	reported *verdict // the last, unless the sides have differed since
	warned   sync.Map

	guarded atomic.Bool // the rules of switched.go apply; any goroutine may read it
	own     ownership

	checkTook time.Duration // the last checkSwitch
	ending    bool          // a signal has come after a safe verdict
}

func (c *copier) run(ctx context.Context, from source, to target, e ends) error {
	c.from, c.to, c.ends = from, to, e
	defer c.progress.Clear()
	if c.verifyOnly {
		return c.verify(ctx)
	}
	if err := c.loadState(ctx); err != nil {
		return err
	}
	if c.follow {
		return c.keepFollowing(ctx)
	}
	if err := c.checkState(ctx); err != nil {
		return err
	}
	if err := c.copyAll(ctx); err != nil || !c.migrate {
		return err
	}
	if err := c.checkSwitch(ctx); err != nil {
		return err
	}
	if c.hasLosses() { // a script may copy the rest next
		c.warnf("The copy is complete, but a switch would lose what is named above.")
		return nil
	}
	return c.whyUnsafe()
}

// unit returns what the source counts its changes in.
func (c *copier) unit() string {
	if c.fromV3 {
		return "revision"
	}
	return "index"
}

// isStateKey reports whether a key holds the state, and so is not part of the copy.
func (c *copier) isStateKey(key string) bool {
	return c.stateKey != "" && (c.to.absolute(key) == c.stateKey || c.to.absolute(key) == c.stateKey+foundingSuffix)
}

// copyAll makes the destination equal to the source at one index.
func (c *copier) copyAll(ctx context.Context) error {
	for {
		s, err := c.ends.read(ctx, 0)
		if err == nil {
			err = c.copySnapshot(ctx, s)
		}
		if !errors.Is(err, rpctypes.ErrCompacted) {
			return err
		}
		c.warnf("Comparing both sides again: %v", err)
	}
}

func (c *copier) copySnapshot(ctx context.Context, s snapshot) error {
	if err := c.confirmFounding(ctx); err != nil {
		return err
	}
	if err := c.checkFirstCopy(ctx, s); err != nil {
		return err
	}
	if err := c.checkAfterSwitch(s); err != nil {
		return err
	}
	size, writes, err := c.ends.write(ctx, s)
	if err != nil {
		return err
	}
	c.fingerprint.UpTo = s.index
	if c.state.DestinationIndex, err = c.to.index(ctx); err != nil {
		return err
	}
	if err := errors.Join(c.ends.copyTTLs(ctx, s), c.saveState(ctx, s.index)); err != nil {
		return err
	}
	if err := c.saveOrigin(ctx); err != nil {
		return err
	}
	return c.report("copied", "Copied source %s %d: %s, %s.", c.unit(), s.index, c.ends.content(size), cli.Count(writes, "write"))
}

// checkFirstCopy keeps a mistyped command line from destroying data.
func (c *copier) checkFirstCopy(ctx context.Context, s snapshot) error {
	if c.started || c.keepExtra {
		return nil
	}
	if err := c.ends.checkSource(ctx, s); err != nil {
		return err
	}
	if n, err := first(s.destination); n == nil || c.overwrite {
		return err
	}
	_, err := s.merge(func(p pair) error {
		if p.kind == "" || p.kind == diffMissing {
			return nil
		}
		return fmt.Errorf("the destination has data that would be changed or removed, such as %q; --verify lists it, --overwrite allows it", c.to.absolute(p.key))
	})
	return err
}

// checkAfterSwitch keeps a full copy from reverting the writes of clients that have switched. A key that the destination
// lacks counts too, because a client may have deleted it.
func (c *copier) checkAfterSwitch(s snapshot) error {
	if c.overwrite {
		c.setSwitched(false) // the destination belongs to the copy again
	}
	if !c.state.MayHaveSwitched {
		return nil
	}
	_, err := s.merge(func(p pair) error {
		if p.kind == "" {
			return nil
		}
		return fmt.Errorf("clients may have switched to the destination since migrate completed this copy, and another full copy would revert their writes, such as %q (%s); "+
			"--verify lists the differences, and --overwrite allows the copy", c.to.absolute(p.key), p.kind)
	})
	return err
}

// first returns nil for an empty listing.
func first(nodes listing) (*node, error) {
	for n, err := range nodes {
		return n, err
	}
	return nil, nil
}
