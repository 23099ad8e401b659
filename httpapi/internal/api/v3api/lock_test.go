package v3api_test

import (
	"context"
	"fmt"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func (m *watchedMember) grant(ids ...int64) {
	m.t.Helper()
	for _, id := range ids {
		m.must(m.LeaseGrant(m.ctx, &pb.LeaseGrantRequest{ID: id, TTL: 600}))
	}
}

// awaitKey waits until key exists, or no longer does.
func (m *watchedMember) awaitKey(key string, exists bool) {
	m.t.Helper()
	poll.Until(m.t, fmt.Sprintf("that %s exists is %v", key, exists), func() bool {
		r, err := m.Range(m.ctx, &pb.RangeRequest{Key: []byte(key)}, nil)
		return err == nil && (r.Count == 1) == exists
	})
}

// wantUnknown checks an error of Lock or Election.
func wantUnknown(t *testing.T, err error, text string) {
	t.Helper()
	if s := status.Convert(err); s.Code() != codes.Unknown || s.Message() != text {
		t.Errorf("got the error %v, want %q with the code Unknown", err, text)
	}
}

func TestV3Lock(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{})
		locks := v3lockpb.NewLockClient(m.connect())
		m.grant(0xa, 0xb, 0xc, 0xd, 0xe, 0xf)
		type outcome struct {
			*v3lockpb.LockResponse
			err error
		}
		outcomes := make(chan outcome, 8)
		ask := func(ctx context.Context, lease int64) {
			go func() {
				r, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("l"), Lease: lease})
				outcomes <- outcome{r, err}
			}()
			m.awaitKey(fmt.Sprintf("l/%x", lease), true)
		}
		// holds checks who gets the lock next, and that nothing has happened since the write that gave it.
		holds := func(key string) {
			t.Helper()
			if o := <-outcomes; string(o.GetKey()) != key || o.Header.Revision != m.Header().Revision {
				t.Fatalf("got %v, %v; want %s at revision %d", o.LockResponse, o.err, key, m.Header().Revision)
			}
		}

		ask(m.ctx, 0xf)
		holds("l/f")
		ask(m.ctx, 0xf) // the holder may ask again
		holds("l/f")
		impatient, giveUp := context.WithCancel(m.ctx)
		defer giveUp()
		ask(m.ctx, 0xe)
		ask(impatient, 0xd)
		for _, lease := range []int64{0xc, 0xb, 0xa} {
			ask(m.ctx, lease)
		}

		giveUp()
		if o := <-outcomes; status.Code(o.err) != codes.Canceled {
			t.Fatalf("a caller that gave up got %v, %v", o.LockResponse, o.err)
		}
		m.awaitKey("l/d", false)
		m.must(m.LeaseRevoke(m.ctx, &pb.LeaseRevokeRequest{ID: 0xc}))
		wantUnknown(t, (<-outcomes).err, "mutex: session is expired")

		m.must(locks.Unlock(m.ctx, &v3lockpb.UnlockRequest{Key: []byte("l/f")}))
		holds("l/e")
		m.must(m.LeaseRevoke(m.ctx, &pb.LeaseRevokeRequest{ID: 0xe}))
		holds("l/b")
		m.remove("l/a", "l/c") // the holder and the waiter, in one revision
		wantUnknown(t, (<-outcomes).err, "mutex: session is expired")

		_, err := locks.Lock(m.ctx, &v3lockpb.LockRequest{Name: []byte("l"), Lease: 0xc})
		wantUnknown(t, err, "etcdserver: requested lease not found")
		_, err = locks.Unlock(m.ctx, &v3lockpb.UnlockRequest{})
		wantUnknown(t, err, "etcdserver: key is not provided")

		r, err := locks.Lock(m.ctx, &v3lockpb.LockRequest{Name: []byte("l")})
		m.must(nil, err)
		key, err := m.Range(m.ctx, &pb.RangeRequest{Key: r.Key}, nil)
		if err != nil || key.Kvs[0].Lease == 0 || string(r.Key) != fmt.Sprintf("l/%x", key.Kvs[0].Lease) {
			t.Errorf("a caller without a lease got %v, %v", key, err)
		}
	})
}

func TestV3Election(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{})
		elections, name := v3electionpb.NewElectionClient(m.connect()), &v3electionpb.LeaderRequest{Name: []byte("e")}
		m.grant(1, 2)
		campaign := func(lease int64, value string) <-chan *v3electionpb.LeaderKey {
			won := make(chan *v3electionpb.LeaderKey, 1)
			go func() {
				r, _ := elections.Campaign(m.ctx, &v3electionpb.CampaignRequest{Name: name.Name, Lease: lease, Value: []byte(value)})
				won <- r.GetLeader()
			}()
			m.awaitKey(fmt.Sprint("e/", lease), true)
			return won
		}
		proclaim := func(leader *v3electionpb.LeaderKey, value string) error {
			_, err := elections.Proclaim(m.ctx, &v3electionpb.ProclaimRequest{Leader: leader, Value: []byte(value)})
			return err
		}
		observer, err := elections.Observe(m.ctx, name)
		m.must(nil, err)
		leads := func(want string) {
			t.Helper()
			observed, err := observer.Recv()
			m.must(nil, err)
			asked, err := elections.Leader(m.ctx, name)
			m.must(nil, err)
			for _, r := range []*v3electionpb.LeaderResponse{observed, asked} {
				if got := fmt.Sprintf("%s=%s", r.Kv.Key, r.Kv.Value); got != want {
					t.Fatalf("the leader is %s, want %s", got, want)
				}
			}
		}

		_, err = elections.Leader(m.ctx, name)
		wantUnknown(t, err, "election: no leader")
		first := <-campaign(1, "a")
		if string(first.GetKey()) != "e/1" || first.Rev != 2 || first.Lease != 1 || string(first.Name) != "e" {
			t.Fatalf("the first candidate got %v", first)
		}
		leads("e/1=a")
		next := campaign(2, "x")
		m.must(nil, proclaim(first, "b"))
		leads("e/1=b")
		if again := <-campaign(1, "c"); again.GetRev() != first.Rev {
			t.Fatalf("the leader campaigned again, and got %v", again)
		}
		leads("e/1=c")

		m.must(elections.Resign(m.ctx, &v3electionpb.ResignRequest{Leader: first}))
		second := <-next
		leads("e/2=x")
		wantUnknown(t, proclaim(first, "d"), "election: not leader")
		wantUnknown(t, proclaim(&v3electionpb.LeaderKey{Key: []byte("e/9")}, "d"), "election: not leader")
		wantUnknown(t, proclaim(nil, "d"), `"leader" field must be provided`)

		// A former leader's key does not resign a later one of the same lease.
		next = campaign(1, "e")
		m.must(elections.Resign(m.ctx, &v3electionpb.ResignRequest{Leader: first}))
		m.must(elections.Resign(m.ctx, &v3electionpb.ResignRequest{Leader: second}))
		third := <-next
		leads("e/1=e")
		m.must(elections.Resign(m.ctx, &v3electionpb.ResignRequest{Leader: third}))
		<-campaign(2, "y")
		leads("e/2=y")

		m.must(nil, m.server.Close(m.ctx))
		if _, err := observer.Recv(); status.Code(err) != codes.Unavailable {
			t.Errorf("at a stop, Observe ends with %v", err)
		}
	})
}
