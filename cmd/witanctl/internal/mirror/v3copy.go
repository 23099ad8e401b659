package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// leaseRetries is how often a step is repeated because a lease has ended at the destination meanwhile.
const leaseRetries = 5

var errLeasesEnd = fmt.Errorf("%w: leases end there faster than they can be renewed", errDiverged)

// v3copy is a copy from v3 to v3. It holds a page of each side in memory, and the ids of the leases.
type v3copy struct {
	*job
	source, destination *v3side
	// leases is nil with --no-leases, and within one cluster, where a key and its copy are on the same lease.
	leases *leases
	writes atomic.Int64  // puts and deletes so far
	newest atomic.Uint64 // the revision of the last event that the watch has seen
}

// run connects to both sides and copies.
func (c *v3copy) run(ctx context.Context, from, to cli.Connection) error {
	if err := c.source.connect(ctx, c.app, from); err != nil {
		return err
	}
	defer c.source.client.Close()
	if err := c.destination.connect(ctx, c.app, to); err != nil {
		return err
	}
	defer c.destination.client.Close()
	same, err := c.destination.isSameCluster(ctx, c.source)
	switch a, b := c.source.prefix, c.destination.prefix; {
	case err != nil:
		return err
	case same && (strings.HasPrefix(a, b) || strings.HasPrefix(b, a)):
		return fmt.Errorf("source and destination overlap in cluster %x; check the endpoints and the prefixes", c.source.clusterID)
	case same && c.stateKey != "" && strings.HasPrefix(c.stateKey, a):
		return cli.Usagef("--state-key must be outside PREFIX when both sides are one cluster")
	case !same && !c.noLeases:
		c.leases = &leases{job: c.job, from: c.source, to: c.destination, known: map[int64]lease{}}
		defer c.leases.stop()
	}
	c.from, c.to = c.source, c.destination
	return c.job.run(ctx, c)
}

// translate returns the destination's name for a key of the source.
func (c *v3copy) translate(key []byte) (string, error) {
	translated := c.destination.prefix + string(key[len(c.source.prefix):])
	if translated == "" {
		return "", fmt.Errorf("the key %q would have no name at the destination; choose a prefix there", key)
	}
	return translated, nil
}

// leaseOf returns the lease that the copy of a key is on.
func (c *v3copy) leaseOf(source int64) int64 {
	if c.noLeases {
		return 0
	}
	return source
}

func (c *v3copy) copyAll(ctx context.Context) error {
	for {
		revision, err := c.source.index(ctx)
		if err == nil {
			err = c.copyAt(ctx, revision)
		}
		if !errors.Is(err, rpctypes.ErrCompacted) {
			return err
		}
		c.warnf("Comparing both sides again: %v", err)
	}
}

// copyAt makes the destination equal to the source at a revision.
func (c *v3copy) copyAt(ctx context.Context, revision uint64) error {
	if err := c.checkFirstCopy(ctx, revision); err != nil {
		return err
	}
	if err := c.saveState(ctx, 0); err != nil {
		return err
	}
	before := c.writes.Load()
	keys, err := c.repair(ctx, revision, false)
	if err != nil {
		return err
	}
	if err := c.settleLeases(ctx, revision); err != nil {
		return err
	}
	if c.state.DestinationIndex, err = c.destination.index(ctx); err != nil {
		return err
	}
	if err := c.saveState(ctx, revision); err != nil {
		return err
	}
	return c.reportCopied(c.content(keys), int(c.writes.Load()-before))
}

// checkFirstCopy keeps a mistyped command line from destroying data.
func (c *v3copy) checkFirstCopy(ctx context.Context, revision uint64) error {
	if c.started || c.keepExtra {
		return nil
	}
	if first, err := c.source.scan(c.source.prefix, revision).pop(ctx); err != nil {
		return err
	} else if first == nil {
		return fmt.Errorf("the source has no v3 key that begins with %q; check PREFIX, --from and --api", c.source.prefix)
	}
	if first, err := c.destination.scan(c.destination.prefix, 0).pop(ctx); first == nil || c.overwrite {
		return err
	}
	return c.walk(ctx, revision, func(p pair) error {
		if kind := c.differenceOf(p); kind != "" && kind != diffMissing {
			return wouldOverwrite(p.key)
		}
		return nil
	})
}
