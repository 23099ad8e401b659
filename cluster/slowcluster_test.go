package cluster_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestSlowDisksFailNoRequest(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	const slowestPut, slowestRead = 5 * time.Second, 7 * time.Second
	for name, load := range map[string]struct {
		pause time.Duration
		slow  []int
	}{
		"all, busy":     {200 * time.Millisecond, []int{0, 1, 2, 3}},
		"all, quiet":    {3 * time.Second, []int{0, 1, 2, 3}},
		"the followers": {3 * time.Second, []int{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 3})
				// Adding a user takes a quorum read and then a write, within one timeout.
				c.Config(1).RequestTimeout = slowestRead + slowestPut
				c.Restart(0, 1, 2)
				c.JoinLearner(0)
				enableV3Auth(t, c.Nodes[0])
				letLeadAll(t, c.Nodes[0])
				time.Sleep(3 * time.Second)
				term := nodetest.Space(t, c.Nodes[0]).Header().RaftTerm
				defer simtest.Of(t).Heal()

				var clients sync.WaitGroup
				repeat := func(what string, within time.Duration, request func() error) {
					clients.Go(func() {
						for end := time.Now().Add(40 * time.Second); time.Now().Before(end); time.Sleep(load.pause) {
							begun := time.Now()
							if err := request(); err != nil || time.Since(begun) > within {
								t.Errorf("%s took %v: %v", what, time.Since(begun), err)
							}
						}
					})
				}
				ctx := reauth.With(t.Context(), func() error { return nil })
				for _, i := range load.slow {
					c.Host(i).SlowDisk(time.Duration(640+7*i) * time.Millisecond)
				}
				for i, n := range c.Nodes {
					space := nodetest.Space(t, n)
					repeat(fmt.Sprint("the users of m", i), time.Second, func() error { _, err := n.FlatAuth(ctx); return err })
					repeat(fmt.Sprint("a put at m", i), slowestPut, func() error { _, err := space.Put(ctx, &pb.PutRequest{Key: []byte("k")}); return err })
					repeat(fmt.Sprint("a read at m", i), slowestRead, func() error { _, err := space.Range(ctx, &pb.RangeRequest{Key: []byte("k")}, nil); return err })
				}
				clients.Wait()

				mustDo(t, c.Nodes[0], withTTL("/keeps-the-disks-busy", 600, false))
				if _, err := c.Nodes[1].ChangeFlatAuth(ctx, &v3auth.Command{Op: v3auth.OpAddUser, User: "other"}, nil); err != nil {
					t.Errorf("add a user: %v", err)
				}
				if now := nodetest.Space(t, c.Nodes[0]).Header().RaftTerm; now != term {
					t.Errorf("term %d has become %d", term, now)
				}
			})
		})
	}
}
