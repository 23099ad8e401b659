package mirror

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// leaseRetries is how often a step is repeated because a lease has ended at the destination meanwhile.
const leaseRetries = 5

var errLeasesEnd = fmt.Errorf("%w: leases end there faster than they can be renewed", errDiverged)

// v3ends copy from v3 to v3. They hold a page of each side in memory, and the ids of the leases.
type v3ends struct {
	*copier
	source, destination *v3side
	// leases is nil with --no-leases, and within one cluster, where a key and its copy are on the same lease.
	leases *leases
	writes atomic.Int64  // puts and deletes so far
	newest atomic.Uint64 // the revision of the last event that the watch has seen
}

// connectAndRun connects to both sides and copies.
func (c *v3ends) connectAndRun(ctx context.Context, from, to cli.Connection) error {
	if err := c.source.connect(ctx, c.app, from); err != nil {
		return err
	}
	defer c.source.close()
	if err := c.dialStats(ctx, from); err != nil {
		return err
	}
	defer c.stats.Close()
	if err := c.destination.connect(ctx, c.app, to); err != nil {
		return err
	}
	defer c.destination.close()
	same, err := c.destination.isSameCluster(ctx, c.source)
	switch a, b := c.source.prefix, c.destination.prefix; {
	case err != nil:
		return err
	case same && (strings.HasPrefix(a, b) || strings.HasPrefix(b, a)):
		return fmt.Errorf("source and destination overlap in cluster %x; check the endpoints and the prefixes", c.source.clusterID)
	case same && c.stateKey != "" && strings.HasPrefix(c.stateKey, a):
		return cli.Usagef("--state-key must be outside PREFIX when both sides are one cluster")
	case !same && !c.noLeases:
		c.leases = &leases{copier: c.copier, from: c.source, to: c.destination, known: map[int64]lease{}, began: time.Now()}
		defer c.leases.stop()
	}
	return c.run(ctx, c.source, c.destination, c)
}

// newNode converts a key of one side. That of the source has the lease that its copy is on.
func (c *v3ends) newNode(side *v3side, kv *mvccpb.KeyValue) (*node, error) {
	n := &node{key: string(kv.Key[len(side.prefix):]), value: string(kv.Value), lease: kv.Lease, modified: uint64(kv.ModRevision)}
	if n.key == "" && c.destination.prefix == "" {
		return nil, fmt.Errorf("the key %q would have no name at the destination; choose a prefix there", kv.Key)
	}
	if c.noLeases && side == c.source {
		n.lease = 0
	}
	return n, nil
}

func (c *v3ends) list(ctx context.Context, side *v3side, revision uint64) listing {
	return func(yield func(*node, error) bool) {
		for kv, err := range side.scan(ctx, side.prefix, revision) {
			var n *node
			if err == nil {
				n, err = c.newNode(side, kv)
			}
			if (err != nil || !c.isStateKey(n.key)) && (!yield(n, err) || err != nil) {
				return
			}
		}
	}
}

// at returns the source at a revision, and the destination as it is when a page is read.
func (c *v3ends) at(ctx context.Context, revision uint64) snapshot {
	return snapshot{index: revision, source: c.list(ctx, c.source, revision), destination: c.list(ctx, c.destination, 0)}
}

func (c *v3ends) read(ctx context.Context, first uint64) (snapshot, error) {
	revision, err := c.source.index(ctx)
	if err == nil && first > 0 { // after an exact bump, the first revision is not the first index
		revision, err = c.source.oldest(ctx, revision)
	}
	return c.at(ctx, revision), err
}

func (c *v3ends) lookUpSource(ctx context.Context, key string, at uint64) (*node, error) {
	request := &pb.RangeRequest{Key: []byte(c.source.absolute(key)), Revision: int64(at)}
	r, err := call(ctx, c.source, c.source.kv.Range, request, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if len(r.GetKvs()) == 0 {
		return nil, err
	}
	return c.newNode(c.source, r.Kvs[0])
}

func (c *v3ends) checkSource(ctx context.Context, s snapshot) error {
	for _, err := range c.source.scan(ctx, c.source.prefix, s.index) {
		return err
	}
	return fmt.Errorf("the source has no v3 key that begins with %q; check PREFIX, --from and --api", c.source.prefix)
}

func (c *v3ends) write(ctx context.Context, s snapshot) (size, writes int, err error) {
	if err := c.saveState(ctx, 0); err != nil {
		return 0, 0, err
	}
	before := c.writes.Load()
	if size, err = c.repair(ctx, s.index, false); err == nil {
		err = c.settleLeases(ctx, s.index)
	}
	return size, int(c.writes.Load() - before), err
}

// copyTTLs has nothing to do: keys of v3 have leases.
func (*v3ends) copyTTLs(context.Context, snapshot) error { return nil }

func (c *v3ends) settle(ctx context.Context, result comparison) (bool, error) {
	if err := c.settleLeases(ctx, result.index); err != nil {
		return false, err
	}
	// All that may have taken minutes. A later revision alone says nothing about a prefix.
	now, err := c.source.index(ctx)
	return c.newest.Load() <= result.index && (c.source.prefix != "" || now <= result.index), err
}

// settleLeases gives the destination all of the source's leases, each with its full TTL. The keys have
// been equal at a revision; it brings back those that have ended with a lease since.
func (c *v3ends) settleLeases(ctx context.Context, revision uint64) error {
	if c.leases == nil {
		return nil
	}
	for range leaseRetries {
		if err := cmp.Or(c.leases.err(), c.leases.copyListed(ctx)); err != nil {
			return err
		}
		if err := c.leases.renew(ctx, c.leases.matching(func(e lease) bool { return !e.taken })); err != nil || !c.leases.lost.Load() {
			return err
		}
		if _, err := c.repair(ctx, revision, true); err != nil {
			return err
		}
	}
	return errLeasesEnd
}

func (c *v3ends) content(keys int) string {
	if c.leases == nil {
		return cli.Count(keys, "key")
	}
	return fmt.Sprintf("%s and %s", cli.Count(keys, "key"), cli.Count(len(c.leases.matching(lease.lives)), "lease"))
}

// leaseDifferences returns the source's leases that the destination lacks, or has with another TTL.
func (c *v3ends) leaseDifferences(ctx context.Context) ([]difference, error) {
	if c.leases == nil {
		return nil, nil
	}
	ids, _, err := c.source.listLeases(ctx)
	if err != nil {
		return nil, err
	}
	return differentLeases(ctx, c.source, c.destination, ids)
}

// differentLeases is leaseDifferences for some ids.
func differentLeases(ctx context.Context, from, to *v3side, ids []int64) (diffs []difference, err error) {
	var mu sync.Mutex
	err = inParallel(ids, func(id int64) error {
		got, errGot := to.timeToLive(ctx, id, false)
		want, errWant := from.timeToLive(ctx, id, false)
		if err := cmp.Or(errGot, errWant); err != nil || want.GrantedTTL == 0 || sameTTL(want.GrantedTTL, got.GrantedTTL) {
			return err
		}
		d := difference{diffTTL, fmt.Sprintf("lease %016x", id)}
		if got.GrantedTTL == 0 {
			d.Kind = diffMissing
		}
		mu.Lock()
		defer mu.Unlock()
		diffs = append(diffs, d)
		return nil
	})
	slices.SortFunc(diffs, func(a, b difference) int { return cmp.Compare(a.Key, b.Key) })
	return diffs, err
}
