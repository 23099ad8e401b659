package mirror

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// listedDifferences is the most differences that a comparison keeps. It counts the rest.
const listedDifferences = 10_000

// pair is one key as both sides have it.
type pair struct {
	key       string           // at the destination
	want, got *mvccpb.KeyValue // of the source and the destination; nil if missing
}

// walk visits the keys of the source at a revision and the present ones of the destination, in order.
func (c *v3copy) walk(ctx context.Context, revision uint64, visit func(pair) error) error {
	destination := c.destination.scan(c.destination.prefix, 0)
	got, err := destination.pop(ctx)
	if err != nil {
		return err
	}
	visitKey := func(p pair) (err error) {
		if p.key != c.stateKey {
			err = visit(p)
		}
		if err == nil && p.got != nil {
			got, err = destination.pop(ctx)
		}
		return err
	}
	err = c.source.scan(c.source.prefix, revision).each(ctx, func(want *mvccpb.KeyValue) error {
		key, err := c.translate(want.Key)
		for err == nil && got != nil && string(got.Key) < key {
			err = visitKey(pair{key: string(got.Key), got: got})
		}
		switch {
		case err != nil:
			return err
		case got != nil && string(got.Key) == key:
			return visitKey(pair{key, want, got})
		}
		return visitKey(pair{key: key, want: want})
	})
	for err == nil && got != nil {
		err = visitKey(pair{key: string(got.Key), got: got})
	}
	return err
}

// differenceOf returns how the destination's key differs, or "".
func (c *v3copy) differenceOf(p pair) string {
	switch {
	case p.got == nil:
		return diffMissing
	case p.want == nil:
		return diffExtra
	case !bytes.Equal(p.want.Value, p.got.Value):
		return diffValue
	case c.leaseOf(p.want.Lease) != p.got.Lease:
		return diffLease
	}
	return ""
}

// compare compares the keys at the source's present revision. That needs no watch to have caught up, which
// etcd 3.4 cannot tell: it answers a progress request before the events that it covers.
func (c *v3copy) compare(ctx context.Context) (result comparison, err error) {
	for err = rpctypes.ErrCompacted; errors.Is(err, rpctypes.ErrCompacted); {
		result = comparison{noun: "key"}
		if result.index, err = c.source.index(ctx); err != nil {
			return result, err
		}
		err = c.walk(ctx, result.index, func(p pair) error {
			if p.want != nil {
				result.size++
			}
			if kind := c.differenceOf(p); kind != "" {
				result.add(difference{kind, p.key})
			}
			c.progress.Updatef("comparing: %d keys", result.size)
			return nil
		})
	}
	return result, err
}

func (c *comparison) add(diffs ...difference) {
	c.count += len(diffs)
	c.diffs = append(c.diffs, diffs[:min(len(diffs), listedDifferences-len(c.diffs))]...)
}

func (c *v3copy) verify(ctx context.Context) error {
	result, err := c.compare(ctx)
	if err == nil && c.leases != nil {
		var diffs []difference
		diffs, err = c.leases.differences(ctx)
		result.add(diffs...)
	}
	if err != nil {
		return err
	}
	return c.reportComparison(result)
}

// checkSwitch repairs no key: a difference may be a write by a client that has already switched.
func (c *v3copy) checkSwitch(ctx context.Context) error {
	result, err := c.compare(ctx)
	if err != nil {
		return err
	}
	if result.count > 0 {
		c.warnNotSafe(result.index, result.count, result.diffs[0])
		return nil
	}
	if err := c.settleLeases(ctx, result.index); err != nil {
		return err
	}
	// All that may have taken minutes. A later revision alone says nothing about a prefix.
	now, err := c.source.index(ctx)
	if err != nil || c.newest.Load() > result.index || c.source.prefix == "" && now > result.index {
		return err
	}
	return c.reportSafe(ctx, result.index, c.content(result.size))
}

// settleLeases gives the destination all of the source's leases, each with its full TTL. The keys have
// been equal at a revision; it brings back those that have ended with a lease since.
func (c *v3copy) settleLeases(ctx context.Context, revision uint64) error {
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

// content describes what has been copied.
func (c *v3copy) content(keys int) string {
	if c.leases == nil {
		return cli.Count(keys, "key")
	}
	return fmt.Sprintf("%s and %s", cli.Count(keys, "key"), cli.Count(len(c.leases.matching(lease.lives)), "lease"))
}

// differences returns the source's leases that the destination lacks, or has with another TTL.
func (l *leases) differences(ctx context.Context) (diffs []difference, err error) {
	ids, _, err := l.from.listLeases(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	err = inParallel(ids, func(id int64) error {
		got, errGot := l.to.timeToLive(ctx, id, false)
		want, errWant := l.from.timeToLive(ctx, id, false)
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
