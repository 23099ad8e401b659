package main

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const v3Filled = "/registry/filled/"

// fillRow returns a workload that adds keys to a store of its own in each round, by transactions of
// keysPerTxn puts. All servers get the same keys, so their stores grow alike.
func fillRow(name string, keys, valueSize int, shuffled bool) workload {
	order, number := "in order", func(n uint64) uint64 { return n }
	if shuffled {
		order, number = "in no order", func(n uint64) uint64 { return uint64(bits.Reverse32(uint32(n))) }
	}
	return workload{
		name: name, label: fmt.Sprint("a transaction of ", keysPerTxn, " new keys of {size} ", order, ", {callers}"),
		parameters: parameters{members: 1, connections: 1, callers: 4, keys: keys, valueSize: valueSize},
		measure:    measureFill(number),
	}
}

// measureFill returns the measurement of a round of fillRow. number gives the number in the nth key.
func measureFill(number func(n uint64) uint64) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialV3(t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		before, err := t.settledTimes(ctx)
		if err != nil {
			return sample{}, err
		}
		profiled := make(chan error, 1)
		go func() { profiled <- t.profile(ctx, u) }()
		var last atomic.Uint64
		last.Store(uint64(t.keys / keysPerTxn))
		t.keys += (u.keys + keysPerTxn - 1) / keysPerTxn * keysPerTxn
		next := countUp(&last, uint64(t.keys/keysPerTxn))
		latency, err := together(cs.callers(u.callers, u.parameters, u.round), func(c *caller) error {
			for n, more := next(); more; n, more = next() {
				var txn pb.TxnRequest
				for i := range uint64(keysPerTxn) {
					txn.Success = append(txn.Success, putOp(v3Key(v3Filled, number((n-1)*keysPerTxn+i)), c.value(), 0))
				}
				sent := time.Now()
				if _, err := c.kv.Txn(ctx, &txn); err != nil {
					return err
				}
				c.latency.add(time.Since(sent))
			}
			return nil
		})
		elapsed := time.Since(before.at)
		if err := cmp.Or(err, <-profiled); err != nil {
			return sample{}, err
		}
		after, err := t.settledTimes(ctx)
		if err != nil {
			return sample{}, err
		}
		stored, err := pb.NewKVClient(cs[0]).Range(ctx, &pb.RangeRequest{Key: []byte(v3Filled), RangeEnd: prefixEnd(v3Filled), CountOnly: true})
		if err == nil && stored.GetCount() != int64(t.keys) {
			err = fmt.Errorf("%s has %d keys, and should have %d", v3Filled, stored.GetCount(), t.keys)
		}
		return newLoadSample(latency, elapsed, before, after), err
	}
}
