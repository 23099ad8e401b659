package v3api_test

import (
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// leaseCluster is three members that serve gRPC.
type leaseCluster struct {
	*clustertest.Cluster
	t         *testing.T
	addresses []string
}

func withLeaseCluster(t *testing.T, test func(*testing.T, leaseCluster)) {
	t.Helper()
	simtest.Run(t, func(t *testing.T) {
		c := leaseCluster{Cluster: clustertest.Start(t, clustertest.Options{Members: 3}), t: t}
		for i, node := range c.Nodes {
			apitest.AwaitV3(t, node)
			c.addresses = append(c.addresses, apitest.ServeMember(t, c.Cluster, i, httpapi.Config{}))
		}
		time.Sleep(15 * time.Second) // the groups settle on a leader
		test(t, c)
	})
}

func (c leaseCluster) dial(n int) pb.LeaseClient {
	return pb.NewLeaseClient(apitest.DialGRPC(c.t, c.addresses[n%len(c.addresses)]))
}

// heldLease is a lease and the stream that renews it.
type heldLease struct {
	pb.Lease_LeaseKeepAliveClient
	t       *testing.T
	id, ttl int64
}

func (c leaseCluster) grant(client pb.LeaseClient, ttl int64) heldLease {
	lease, err := client.LeaseGrant(c.t.Context(), &pb.LeaseGrantRequest{TTL: ttl})
	apitest.ExpectStatus(c.t, "grant", err, "OK")
	stream, err := client.LeaseKeepAlive(c.t.Context())
	apitest.ExpectStatus(c.t, "opening a stream", err, "OK")
	return heldLease{stream, c.t, lease.GetID(), ttl}
}

// renewAll sends all requests before it reads a response, and returns the time that this takes.
func renewAll(leases ...heldLease) time.Duration {
	begun := time.Now()
	for _, l := range leases {
		_ = l.Send(&pb.LeaseKeepAliveRequest{ID: l.id}) // Recv reports a failure
	}
	for _, l := range leases {
		if r, err := l.Recv(); r.GetID() != l.id || r.GetTTL() != l.ttl {
			l.t.Errorf("a renewal of %d got %v, %v", l.id, r, err)
		}
	}
	return time.Since(begun)
}

// sleepPastBeat ends just after both beats, where a renewal waits longest.
func sleepPastBeat(atLeast time.Duration) {
	const both = 500 * time.Millisecond
	time.Sleep(time.Until(time.Now().Add(atLeast + both).Truncate(both).Add(time.Millisecond)))
}

func TestRenewalsOfAllMembersShareAnEntry(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	withLeaseCluster(t, func(t *testing.T, c leaseCluster) {
		const clients, interval = 90, 10 * time.Second / 3
		var running sync.WaitGroup
		for n := range clients {
			lease := c.grant(c.dial(n), 10)
			running.Go(func() {
				time.Sleep(interval * time.Duration(n) / clients)
				for range 5 {
					time.Sleep(interval - renewAll(lease))
				}
			})
		}
		time.Sleep(5 * time.Second)
		before := c.Nodes[0].Status().Added[0].RaftIndex
		time.Sleep(10 * time.Second)
		if entries := c.Nodes[0].Status().Added[0].RaftIndex - before; entries > 44 {
			t.Errorf("40 beats took %d entries", entries)
		}
		running.Wait()
	})
}

func TestLeasesThatAreRenewedInTurn(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for way, limit := range map[string]time.Duration{
		"one stream": 50 * time.Millisecond, "one connection": 50 * time.Millisecond, "from afar": 50 * time.Millisecond,
		"many connections": 4 * time.Second, // they look like timers, but lose no lease
	} {
		t.Run(way, func(t *testing.T) {
			withLeaseCluster(t, func(t *testing.T, c leaseCluster) {
				client, leases := c.dial(0), make([]heldLease, 120)
				for n := range leases {
					if way == "many connections" {
						client = c.dial(n)
					}
					if leases[n] = c.grant(client, 10); way == "one stream" {
						leases[n].Lease_LeaseKeepAliveClient = leases[0].Lease_LeaseKeepAliveClient
					}
				}
				for round := range 4 {
					var waited time.Duration
					for _, lease := range leases {
						if took := renewAll(lease); took > 10*time.Millisecond {
							waited += took
						}
						if way == "from afar" {
							time.Sleep(30 * time.Millisecond)
						}
					}
					if waited > limit && (round < 2 || way != "many connections") {
						t.Errorf("round %d has waited for %v", round, waited)
					}
					sleepPastBeat(3 * time.Second)
				}
			})
		})
	}
}

func TestMostUrgentRenewalEndsTheWait(t *testing.T) {
	t.Parallel()
	withLeaseCluster(t, func(t *testing.T, c leaseCluster) {
		client := c.dial(0)
		for _, row := range []struct {
			ttl       int64
			age, wait time.Duration
		}{
			{10, 3 * time.Second, 250 * time.Millisecond},
			{9, 3 * time.Second, 100 * time.Millisecond},
			{10, 6 * time.Second, 100 * time.Millisecond},
			{10, 7 * time.Second, 0},
		} {
			long, other := c.grant(client, 600), c.grant(client, row.ttl)
			other.Lease_LeaseKeepAliveClient = long.Lease_LeaseKeepAliveClient
			renewAll(long, other)
			sleepPastBeat(row.age)
			if took := renewAll(long, other); took < row.wait || took > row.wait+30*time.Millisecond {
				t.Errorf("%+v: the renewals took %v", row, took)
			}
		}
	})
}

func TestDeadClientsLeaseEndsInTime(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	withLeaseCluster(t, func(t *testing.T, c leaseCluster) {
		for member := range c.Nodes {
			client := c.dial(member)
			lease := c.grant(client, 10)
			renewAll(lease)
			sleepPastBeat(3 * time.Second)
			due := time.Now().Add(10 * time.Second)
			renewAll(lease)
			for _, late := range []time.Duration{0, 700 * time.Millisecond} {
				time.Sleep(time.Until(due.Add(late)))
				r, err := client.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: lease.id})
				if ended := r.GetTTL() < 0; err != nil || ended != (late > 0) {
					t.Errorf("%v after its TTL, the lease is %v, %v", late, r, err)
				}
			}
		}
	})
}

// Each member is cut off in turn while the leader holds the others' renewals, so the leader is among them.
func TestRenewalsThatALostLeaderHoldsAreSentAgain(t *testing.T) {
	t.Parallel()
	withLeaseCluster(t, func(t *testing.T, c leaseCluster) {
		for lost := range c.Nodes {
			a, b := (lost+1)%3, (lost+2)%3
			leases := []heldLease{c.grant(c.dial(a), 10), c.grant(c.dial(b), 10)}
			renewAll(leases...)
			sleepPastBeat(3 * time.Second)
			time.AfterFunc(258*time.Millisecond, func() {
				simtest.Partition([]*simtest.Host{c.Host(lost)}, []*simtest.Host{c.Host(a), c.Host(b)})
			})
			if renewAll(leases...) > 300*time.Millisecond {
				simtest.Of(t).Heal()
				return
			}
			simtest.Of(t).Heal()
			time.Sleep(5 * time.Second)
		}
		t.Error("no renewal was lost")
	})
}
