package coordinate

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const testTTL = time.Minute

// leaderlessMembers have no leader until elected. They reject a renewal that requires one, and let others wait.
type leaderlessMembers struct {
	clientv3.Lease
	elected   time.Time
	rejection error
	rejectAll bool // also the renewals that would wait

	attempts int
	renewed  chan time.Time
}

func (m *leaderlessMembers) KeepAliveOnce(ctx context.Context, _ clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	m.attempts++
	md, _ := metadata.FromOutgoingContext(ctx)
	rejects := m.rejectAll || md[rpctypes.MetadataRequireLeaderKey] != nil
	if rejects && time.Now().Before(m.elected) {
		return nil, m.rejection
	}
	if !ctxtime.Sleep(ctx, time.Until(m.elected)) {
		return nil, ctx.Err()
	}
	m.renewed <- time.Now()
	return &clientv3.LeaseKeepAliveResponse{}, nil
}

// startRenewals returns a lease whose first renewal is due when an election begins.
func startRenewals(t *testing.T, members *leaderlessMembers, election time.Duration) *v3Lease {
	members.elected = time.Now().Add(testTTL/renewalsPerTTL + election)
	members.renewed = make(chan time.Time, 1)
	return renewAt(t, members)
}

func renewAt(t *testing.T, members clientv3.Lease) *v3Lease {
	s := &v3Lease{client: &clientv3.Client{Lease: members}, ttl: testTTL}
	s.ctx, s.end = context.WithCancelCause(t.Context())
	s.renewedAt(time.Now().Add(-time.Second)) // so that the deadline falls within an attempt
	go s.renew()
	return s
}

func TestV3RenewalEndsWithTheElection(t *testing.T) {
	for _, election := range []time.Duration{30 * time.Millisecond, 1700 * time.Millisecond, 10 * time.Second} {
		for _, rejection := range []error{rpctypes.ErrNoLeader, io.EOF} {
			synctest.Test(t, func(t *testing.T) {
				members := &leaderlessMembers{rejection: rejection}
				startRenewals(t, members, election)
				if late := (<-members.renewed).Sub(members.elected); late > 0 {
					t.Errorf("%v: the renewal has come %v after an election of %v", rejection, late, election)
				}
			})
		}
	}
}

func TestV3RenewalBacksOffWithoutAQuorum(t *testing.T) {
	// From a quarter of the TTL to four fifths, there is one attempt in each fortieth.
	const maxAttempts = 22
	for _, rejectAll := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			members := &leaderlessMembers{rejection: rpctypes.ErrNoLeader, rejectAll: rejectAll}
			s := startRenewals(t, members, time.Hour)
			deadline := s.Deadline()
			<-s.Context().Done()
			if !errors.Is(s.Err(), errNotRenewed) || !time.Now().Equal(deadline) {
				t.Errorf("the lease has ended %v after its deadline: %v", time.Since(deadline), s.Err())
			}
			if members.attempts > maxAttempts {
				t.Errorf("%d attempts, want at most %d", members.attempts, maxAttempts)
			}
		})
	}
}

func TestV3LeaseNamesARefusalAsTheCauseOfItsLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startRenewals(t, &leaderlessMembers{rejection: rpctypes.ErrPermissionDenied, rejectAll: true}, time.Hour)
		deadline := s.Deadline()
		<-s.Context().Done()
		message := lost(s.Err()).Error()
		if !time.Now().Equal(deadline) || !strings.Contains(message, "permission denied") || strings.Contains(message, "--ttl") {
			t.Errorf("the lease has ended %v after its deadline: %s", time.Since(deadline), message)
		}
	})
}

// deniedThenAway refuses the first renewals, and lets the later ones time out.
type deniedThenAway struct {
	clientv3.Lease
	away time.Time
}

func (m deniedThenAway) KeepAliveOnce(ctx context.Context, _ clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	if time.Now().Before(m.away) {
		return nil, rpctypes.ErrPermissionDenied
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestV3LeaseNamesTheLatestCauseOfItsLoss(t *testing.T) {
	// The attempt that the lease's deadline cuts short shows no cause.
	for away, want := range map[time.Duration]error{testTTL / 3: errNotRenewed, testTTL * 3 / 4: rpctypes.ErrPermissionDenied} {
		synctest.Test(t, func(t *testing.T) {
			s := renewAt(t, deniedThenAway{away: time.Now().Add(away)})
			if <-s.Context().Done(); !errors.Is(s.Err(), want) {
				t.Errorf("with an outage after %v: got %v, want %v", away, s.Err(), want)
			}
		})
	}
}
