package goclient

import (
	"context"
	"errors"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// These tests call the Lock and Election services with etcd's own messages. witan's are generated from its own
// .proto files.

func TestLockServiceAndMutexExcludeEachOther(t *testing.T) {
	t.Parallel()
	var section exclusive
	clients := 0
	c := contend(t, func(c *clientv3.Client) func(context.Context) error {
		s := session(t, c)
		if clients++; clients%2 == 0 {
			return func(ctx context.Context) error {
				m := concurrency.NewMutex(s, "/lock")
				if err := m.Lock(ctx); err != nil {
					return err
				}
				section.enter(ctx, t, c, m.Key())
				return retry(ctx, func() error { return m.Unlock(ctx) })
			}
		}
		service := v3lockpb.NewLockClient(c.ActiveConnection())
		return func(ctx context.Context) error {
			held, err := service.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("/lock"), Lease: int64(s.Lease())})
			if err != nil {
				return err
			}
			section.enter(ctx, t, c, string(held.Key))
			return retry(ctx, func() error {
				_, err := service.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key})
				return err
			})
		}
	})
	awaitKeys(t, c, "/lock", 0)
}

func TestElectionServiceAndClientTakeTurns(t *testing.T) {
	ctx, c := single(t)
	service, name := v3electionpb.NewElectionClient(c.ActiveConnection()), []byte("/election")
	own := concurrency.NewElection(session(t, c), string(name))
	if _, err := own.Leader(ctx); !errors.Is(err, concurrency.ErrElectionNoLeader) {
		t.Fatalf("the leader of a new election: %v", err)
	}
	check(t, own.Campaign(ctx, "client"))
	byService := must(service.Observe(ctx, &v3electionpb.LeaderRequest{Name: name}))(t)
	byClient := own.Observe(ctx)
	expect := func(want string) {
		t.Helper()
		if got := must(byService.Recv())(t); string(got.Kv.Value) != want {
			t.Fatalf("the service observes %v, want %s", got.Kv, want)
		}
		if got, ok := <-byClient; !ok || string(got.Kvs[0].Value) != want {
			t.Fatalf("the client observes %v, want %s", got, want)
		}
		if got := must(service.Leader(ctx, &v3electionpb.LeaderRequest{Name: name}))(t); string(got.Kv.Value) != want {
			t.Fatalf("the leader is %v, want %s", got.Kv, want)
		}
	}
	expect("client")

	var won *v3electionpb.CampaignResponse
	campaign, lease := make(chan error, 1), int64(session(t, c).Lease())
	go func() {
		var err error
		won, err = service.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Lease: lease, Value: []byte("service")})
		campaign <- err
	}()
	awaitKeys(t, c, string(name), 2)
	check(t, own.Proclaim(ctx, "client again"))
	expect("client again")
	if len(campaign) > 0 {
		t.Fatal("the service's campaign has ended while the client leads")
	}
	check(t, own.Resign(ctx))
	check(t, <-campaign)
	expect("service")

	go func() { campaign <- own.Campaign(ctx, "client at last") }()
	awaitKeys(t, c, string(name), 2)
	must(service.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: won.Leader, Value: []byte("service again")}))(t)
	expect("service again")
	if len(campaign) > 0 {
		t.Fatal("the client's campaign has ended while the service leads")
	}
	must(service.Resign(ctx, &v3electionpb.ResignRequest{Leader: won.Leader}))(t)
	check(t, <-campaign)
	expect("client at last")
}
