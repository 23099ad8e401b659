package v3api

import (
	"context"
	"errors"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// hangingSpace is a member that hangs before one transaction, until wake is closed.
type hangingSpace struct {
	v3kv.Space
	before     int // transactions
	hung, wake chan struct{}
}

func (s *hangingSpace) Txn(ctx context.Context, r *pb.TxnRequest, reserve v3kv.Reserve) (*pb.TxnResponse, error) {
	if s.before--; s.before == -1 {
		close(s.hung)
		<-s.wake
		ctx = context.WithoutCancel(ctx) // the write was on its way already
	}
	return s.Space.Txn(ctx, r, reserve)
}

func startSpace(t *testing.T) v3kv.Space {
	node := clustertest.Start(t, clustertest.Options{}).Nodes[0]
	var space v3kv.Space
	poll.Until(t, "the flat key space has a leader", func() bool {
		var err error
		space, err = node.Flat()
		return err == nil && space.Leader() != 0
	})
	return space
}

func TestAbandonedCallKeepsLaterGrant(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hangsAfter int
		want       string // the value of a later call, which must stay; "" if there is none
	}{
		"hangs before it joins":       {0, "later"},
		"hangs in the queue":          {1, "later"},
		"gives up before it joins":    {0, ""},
		"gives up while in the queue": {1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				space := startSpace(t)
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				ctx, q := t.Context(), newQueue(space, []byte(name))
				holder, _, err := q.acquire(ctx, 0, nil, false)
				must(err)
				lease, err := space.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 600})
				must(err)

				hanging := &hangingSpace{Space: space, before: c.hangsAfter, hung: make(chan struct{}), wake: make(chan struct{})}
				abandoned, giveUp := context.WithCancel(ctx)
				ended := make(chan error)
				go func() {
					_, _, err := newQueue(hanging, []byte(name)).acquire(abandoned, lease.ID, []byte("abandoned"), true)
					ended <- err
				}()
				<-hanging.hung
				giveUp()
				_, err = q.leave(ctx, holder.key, holder.is)
				must(err)
				if c.want != "" {
					_, _, err = q.acquire(ctx, lease.ID, []byte(c.want), true)
					must(err)
				}
				close(hanging.wake)
				abandonedErr := <-ended

				r, err := space.Range(ctx, q.head(false), nil)
				must(err)
				got := ""
				if len(r.Kvs) > 0 {
					got = string(r.Kvs[0].Value)
				}
				if got != c.want {
					t.Errorf("the first of the queue is %q, want %q; the abandoned call ended with %v", got, c.want, abandonedErr)
				}
			})
		})
	}
}

// An Unlock or Resign hangs; its client gives up, takes the same place again, and must keep it.
func TestAbandonedReleaseKeepsLaterGrant(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		space, ctx := startSpace(t), t.Context()
		q := newQueue(space, []byte("lock"))
		held, _, err := q.acquire(ctx, 0, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		hanging := &hangingSpace{Space: space, hung: make(chan struct{}), wake: make(chan struct{})}
		abandoned, giveUp := context.WithCancel(ctx)
		defer giveUp()
		ended := make(chan error)
		go func() {
			_, err := newQueue(hanging, []byte("lock")).leave(abandoned, held.key, held.is)
			ended <- err
		}()
		<-hanging.hung
		giveUp()
		if _, _, err := q.acquire(ctx, held.lease, nil, false); err != nil {
			t.Fatal(err)
		}
		close(hanging.wake)
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("the abandoned call ended with %v", err)
		}
		if r, err := space.Range(ctx, q.head(true), nil); err != nil || len(r.Kvs) != 1 {
			t.Errorf("the later grant is gone: %v, %v", r, err)
		}
	})
}
