package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	v3Pods = "/registry/pods/"

	pageKeys         = 500 // as Kubernetes asks for
	podsPerNamespace = 150
	leastValue       = 256 // bytes of a pod
)

// podKey returns a name like those of Kubernetes. The numbers fill one namespace after the other.
func podKey(n uint64) []byte {
	hash := n * 0x9e3779b97f4a7c15
	return fmt.Appendf(nil, "%snamespace-%05d/deployment-%08x-%05x", v3Pods, n/podsPerNamespace, hash>>32, n)
}

// pod returns a value of leastValue up to c.valueSize bytes.
func (c *caller) pod() []byte {
	least := min(leastValue, c.valueSize)
	return c.value()[:least+c.random.IntN(c.valueSize-least+1)]
}

// fillPods puts each pod that does not exist yet, in transactions.
func fillPods(ctx context.Context, t *target, p parameters) error {
	had := t.keys
	t.keys = max(had, p.keys)
	return t.forEach(p, 0, (t.keys-had+keysPerTxn-1)/keysPerTxn, func(c *caller, n uint64) error {
		var txn pb.TxnRequest
		for key := had + int(n-1)*keysPerTxn; key < p.keys && len(txn.Success) < keysPerTxn; key++ {
			txn.Success = append(txn.Success, putOp(podKey(uint64(key)), c.pod(), 0))
		}
		_, err := c.kv.Txn(ctx, &txn)
		return err
	})
}

// underLimit returns a preparation that first restarts witan with a memory limit. etcd has no such flag.
func underLimit(limit string, prepare preparation) preparation {
	flags := []string{"--memory-limit", limit}
	return func(ctx context.Context, t *target, p parameters) error {
		if t.product.name != etcdName && !slices.Equal(t.Members[0].Flags, flags) {
			for _, m := range t.Members {
				m.Flags = flags
			}
			if _, err := measureRestart(ctx, t, turn{}); err != nil {
				return err
			}
		}
		return prepare(ctx, t, p)
	}
}

// readPods asks for the count of all pods, and for so many of them. Up to extra pods may exist beside those of fillPods.
func readPods(ctx context.Context, c *caller, limit, extra int) error {
	resp, err := c.kv.Range(ctx, &pb.RangeRequest{Key: []byte(v3Pods), RangeEnd: prefixEnd(v3Pods), Limit: int64(limit), CountOnly: limit == 0})
	if count := int(resp.GetCount()); err == nil && (count < c.keys || count > c.keys+extra || len(resp.GetKvs()) != min(limit, count)) {
		err = fmt.Errorf("got %d pods and a count of %d, with %d stored", len(resp.GetKvs()), count, c.keys)
	}
	return err
}

func countPods(ctx context.Context, c *caller) error { return readPods(ctx, c, 0, 0) }
func pagePods(ctx context.Context, c *caller) error  { return readPods(ctx, c, pageKeys, 0) }

// pageAmidWrites creates a pod, reads the first page, and deletes the pod. So the callers change what the others count.
func pageAmidWrites(ctx context.Context, c *caller) error {
	key := fmt.Appendf(podKey(c.random.Uint64N(uint64(c.keys))), "-%d", c.number)
	if _, err := c.kv.Put(ctx, &pb.PutRequest{Key: key, Value: c.pod()}); err != nil {
		return err
	}
	failed := readPods(ctx, c, pageKeys, c.callers)
	_, err := c.kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key})
	return cmp.Or(failed, err)
}

// overwritePods replaces keysPerTxn pods that lie far apart, in one transaction.
func overwritePods(ctx context.Context, c *caller) error {
	var txn pb.TxnRequest
	puts := min(keysPerTxn, c.keys)
	for i, part := 0, c.keys/puts; i < puts; i++ {
		txn.Success = append(txn.Success, putOp(podKey(uint64(i*part+c.random.IntN(part))), c.pod(), 0))
	}
	_, err := c.kv.Txn(ctx, &txn)
	return err
}

// measureFirstCount measures the CPU time of a start after kill -9 and of one count, in seconds. The start is
// part of it because etcd reads all keys then, and witan at the first count.
func measureFirstCount(ctx context.Context, t *target, u turn) (sample, error) {
	if _, err := measureRestart(ctx, t, u); err != nil {
		return sample{}, err
	}
	cs, err := dialV3(t.addrs(), 1)
	if err != nil {
		return sample{}, err
	}
	defer cs.close()
	if err := countPods(ctx, cs.callers(1, u.parameters, u.round)[0]); err != nil {
		return sample{}, err
	}
	used, err := total(t.cluster, procstat.CPU)
	return sample{Cost: used.Seconds()}, err
}
