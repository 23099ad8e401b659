package cluster_test

import (
	"errors"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

func TestLearnerWaitsForTheOnlyVotersDisk(t *testing.T) {
	t.Parallel()
	for api, put := range map[string]func(*testing.T, *cluster.Node) error{
		"v2": func(t *testing.T, n *cluster.Node) error {
			_, err := n.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/k")}, 0)
			return err
		},
		"v3": func(t *testing.T, n *cluster.Node) error {
			_, err := nodetest.Space(t, n).Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
			return err
		},
	} {
		t.Run(api, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				const sync = 10 * time.Millisecond
				c := clustertest.Start(t, clustertest.Options{})
				c.JoinLearner(0)
				time.Sleep(5 * time.Second)
				c.Host(0).SlowDisk(sync)
				for range 5 { // it does not wait for a heartbeat either
					begun := time.Now()
					if err := put(t, c.Nodes[1]); err != nil || time.Since(begun) < sync || time.Since(begun) > 3*sync {
						t.Errorf("with syncs of %v, a put took %v: %v", sync, time.Since(begun), err)
					}
				}
				time.Sleep(time.Second)
				defer c.Host(0).StallDisk()()
				if err := put(t, c.Nodes[1]); !errors.Is(err, cluster.ErrTimeout) && !errors.Is(err, cluster.ErrTimeoutLeader) {
					t.Errorf("a put that no voter has saved: %v", err)
				}
			})
		})
	}
}
