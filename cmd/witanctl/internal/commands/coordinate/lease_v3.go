package coordinate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// renewalsPerTTL and safeFifths are those of recipe.Lease.
const (
	renewalsPerTTL = 4
	safeFifths     = 4
)

var errNotRenewed = fmt.Errorf("%w: it was not renewed in time", recipe.ErrLost)

// v3Lease is recipe.Lease for v3: a lease with one key on it. It counts as lost four fifths of
// the TTL after the last successful renewal was sent. clientv3's session ends only when the
// whole TTL is over, by when another holder may have begun.
type v3Lease struct {
	client   *clientv3.Client
	id       clientv3.LeaseID
	ttl      time.Duration
	deadline atomic.Pointer[time.Time]
	ctx      context.Context
	end      context.CancelCauseFunc

	held     *clientv3.GetResponse // the key, once it has won
	revision int64                 // at which it was seen to have won
}

// grantV3Lease grants a lease and renews it until Release.
func grantV3Lease(ctx context.Context, app *cli.App, c *clientv3.Client, ttl time.Duration) (*v3Lease, error) {
	bounded, cancel := app.Bounded(ctx)
	defer cancel()
	sent := time.Now()
	granted, err := c.Grant(bounded, int64((ttl+time.Second-1)/time.Second))
	if err != nil {
		return nil, err
	}
	s := &v3Lease{client: c, id: granted.ID, ttl: ttl}
	s.ctx, s.end = context.WithCancelCause(context.WithoutCancel(ctx))
	s.renewedAt(sent)
	go s.renew()
	return s, nil
}

func (s *v3Lease) renewedAt(sent time.Time) { s.deadline.Store(new(sent.Add(s.ttl / 5 * safeFifths))) }

func (s *v3Lease) renew() {
	interval := s.ttl / renewalsPerTTL
	retryInterval := interval / 10
	// A refused renewal is retried too, because the permission may come back in time.
	expiry := errNotRenewed
	for pause := interval; ctxtime.Sleep(s.ctx, min(pause, time.Until(s.Deadline()))); {
		sent := time.Now()
		if !sent.Before(s.Deadline()) {
			s.end(expiry)
			return
		}
		// Each attempt is short, so that the next can go to another member.
		err := s.keepAlive(clientv3.WithRequireLeader(s.ctx), interval)
		retry := time.Now().Add(retryInterval)
		if isRejected(err) {
			// The member may be cut off, or an election may be under way. So the pause is spent waiting at the next
			// member, which responds as soon as there is a leader. It is twice as long, to keep the rate of requests.
			retry = retry.Add(retryInterval)
			err = s.keepAlive(s.ctx, time.Until(retry))
		}
		switch {
		case err == nil:
			s.renewedAt(sent)
			pause = interval
			expiry = errNotRenewed
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			s.end(fmt.Errorf("%w: it has expired or is revoked", recipe.ErrLost))
		case kvclient.IsDenied(err):
			expiry = fmt.Errorf("%w: %w", recipe.ErrLost, err)
			pause = time.Until(retry)
		case time.Now().Before(s.Deadline()): // an attempt that the deadline has cut short shows no cause
			expiry = errNotRenewed
			pause = time.Until(retry)
		}
	}
}

// keepAlive makes one attempt, which ends after limit or at the deadline of the lease.
func (s *v3Lease) keepAlive(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, min(limit, time.Until(s.Deadline())))
	defer cancel()
	_, err := s.client.KeepAliveOnce(ctx, s.id)
	return err
}

// isRejected reports whether a member without a leader has refused a renewal. clientv3 returns io.EOF in place of the
// reason if the stream has ended before the request was sent.
func isRejected(err error) bool {
	return errors.Is(err, rpctypes.ErrNoLeader) || errors.Is(err, io.EOF)
}

// contest puts a key into a queue, waits until it is the first, and returns it and the revision then.
type contest func(context.Context, *concurrency.Session) (key string, revision int64, err error)

// win runs a contest on the lease, and from then on ends the lease if the key is removed.
func (s *v3Lease) win(ctx context.Context, enter contest) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	theirs, err := concurrency.NewSession(s.client, concurrency.WithLease(s.id))
	if err != nil {
		return err
	}
	theirs.Orphan() // renew keeps the lease
	var key string
	var revision int64
	// When ctx ends, clientv3 leaves the queue, and waits for that without a limit.
	err = cli.Interruptible(ctx, func() (err error) {
		key, revision, err = enter(ctx, theirs)
		return err
	})
	if err == nil {
		s.revision = revision
		s.held, err = s.client.Get(ctx, key)
	}
	switch {
	case s.Err() != nil:
		return s.Err()
	case errors.Is(err, concurrency.ErrSessionExpired) || err == nil && len(s.held.Kvs) == 0:
		return fmt.Errorf("%w: its key is removed", recipe.ErrLost)
	case err == nil:
		go s.watchKey()
	}
	return err
}

func (s *v3Lease) watchKey() {
	for message := range s.client.Watch(s.ctx, s.Key(), clientv3.WithRev(s.held.Header.GetRevision()+1)) {
		for _, event := range message.Events {
			if event.Type == mvccpb.Event_DELETE {
				s.end(fmt.Errorf("%w: its key is removed", recipe.ErrLost))
			}
		}
	}
}

// Key returns the key that has won.
func (s *v3Lease) Key() string { return string(s.held.Kvs[0].Key) }

// Token returns the fencing token: the revision at which the key was created.
func (s *v3Lease) Token() uint64 { return uint64(s.held.Kvs[0].CreateRevision) }

// Deadline returns when the lease counts as lost, unless it is renewed.
func (s *v3Lease) Deadline() time.Time { return *s.deadline.Load() }

// Context ends when the lease is lost or released.
func (s *v3Lease) Context() context.Context { return s.ctx }

// Err returns why the lease has ended, or nil.
func (s *v3Lease) Err() error { return context.Cause(s.ctx) }

// Release revokes the lease, which removes its key.
func (s *v3Lease) Release(ctx context.Context) error {
	s.end(nil)
	if _, err := s.client.Revoke(ctx, s.id); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	return nil
}
