package cluster_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// prepareDistant configures members that are a round trip apart.
func prepareDistant(t *testing.T, members int, roundTrip, heartbeat, electionTimeout time.Duration) *clustertest.Cluster {
	c := clustertest.Prepare(t, clustertest.Options{Members: members})
	for from := range c.Nodes {
		c.Config(from).Heartbeat, c.Config(from).ElectionTimeout = heartbeat, electionTimeout
		for to := range c.Nodes {
			c.Host(from).SetLink(c.Host(to), simtest.Link{Delay: roundTrip / 2})
		}
	}
	return c
}

// A follower's ReadIndex takes two round trips, which is longer than its first attempt here.
func TestReadOverSlowNetwork(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareDistant(t, 3, 300*time.Millisecond, 200*time.Millisecond, 3*time.Second)
		c.Restart(0, 1, 2)
		mustPut(t, c.Nodes[0], "/k", "v")
		for _, n := range c.Nodes {
			mustGet(t, n, cluster.Read{Key: store.ParseKey("/k"), Quorum: true})
		}
	})
}

// A member that responds within the election timeout is not taken for absent. If it were, the new
// member would found a cluster of its own, or would never become a voter.
func TestJoinOverSlowNetwork(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareDistant(t, 2, 1050*time.Millisecond, 500*time.Millisecond, 10*time.Second)
		c.Config(0).InitialCluster = c.Config(0).InitialCluster[:1]
		c.Config(0).Join, c.Config(1).Join = cluster.JoinAuto, cluster.JoinAuto
		c.Restart(0)
		c.Restart(1)
		if got, want := c.Nodes[1].ClusterID(), c.Nodes[0].ClusterID(); got != want {
			t.Errorf("the new member is in cluster %x, want %x", got, want)
		}
	})
}

// A follower may not know yet of the addition that the leader has confirmed.
func TestJoinBesideStaleMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		stale := c.Config(2).InitialCluster[2]
		var before []peer.Member
		for _, m := range c.Nodes[2].Members() {
			before = append(before, peer.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs})
		}
		cfg := *c.Config(0)
		cfg.Name, cfg.DataDir, cfg.Join = "new", t.TempDir(), cluster.JoinExisting
		cfg.ListenPeerURLs = []string{"http://" + c.Host(0).FreeAddress()}
		cfg.AdvertisePeerURLs = cfg.ListenPeerURLs
		cfg.InitialCluster = []cluster.Peer{stale, cfg.InitialCluster[0], cfg.InitialCluster[1], {Name: "new", URLs: cfg.ListenPeerURLs}}
		if _, err := c.Nodes[0].AddMember(t.Context(), cfg.AdvertisePeerURLs); err != nil {
			t.Fatal(err)
		}
		// Replay the member's earlier response, since a real delay would be a matter of timing.
		c.Stop(2)
		l, err := c.Host(2).Listen(t.Context(), strings.TrimPrefix(stale.URLs[0], "http://"))
		if err != nil {
			t.Fatal(err)
		}
		routes := http.NewServeMux()
		routes.HandleFunc("/members", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(before) })
		server := httptest.Server{Listener: l, Config: &http.Server{Handler: routes}}
		server.Start()
		defer server.Close()

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		n, err := cluster.Open(ctx, cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		mustPut(t, n, "/k", "v")
	})
}

// Under constant quorum reads a leader always has one pending, and Dragonboat then sends no heartbeat to a
// non-voter. A new member must catch up all the same.
func TestJoinUnderConstantReads(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareDistant(t, 2, 100*time.Millisecond, 100*time.Millisecond, time.Second)
		c.Restart(0, 1)
		ctx, cancel := context.WithCancel(t.Context())
		var reads sync.WaitGroup
		defer reads.Wait()
		defer cancel()
		for _, n := range c.Nodes {
			reads.Go(func() {
				for pace := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-pace {
					reads.Go(func() { _ = n.Healthy(ctx) })
				}
			})
		}
		c.JoinLearner(0)
	})
}
