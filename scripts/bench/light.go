package main

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// useLightly creates the keys, and then reads and overwrites each once, through all members.
func useLightly(ctx context.Context, t *target, p parameters) error {
	if err := fillV3(v3Keys)(ctx, t, p); err != nil {
		return err
	}
	return t.forEach(p, 0, p.keys, func(c *caller, n uint64) error {
		key := v3Key(v3Keys, n)
		resp, err := c.kv.Range(ctx, &pb.RangeRequest{Key: key})
		if err == nil && len(resp.GetKvs()) != 1 {
			err = fmt.Errorf("%s is missing", key)
		}
		_, putErr := c.kv.Put(ctx, &pb.PutRequest{Key: key, Value: c.value()})
		return errors.Join(err, putErr)
	})
}

// measurePeakMemory measures the most resident memory that any member has had, in bytes. It first
// pauses as long as a round, because a flush may be due.
func measurePeakMemory(ctx context.Context, t *target, u turn) (s sample, err error) {
	if err := pause(ctx, u.duration); err != nil {
		return s, err
	}
	for _, m := range t.Members {
		held, err := procstat.Memory(m.Pid())
		if err != nil {
			return s, m.WithLog(err)
		}
		s.Cost = max(s.Cost, float64(held.Peak))
	}
	return s, nil
}
