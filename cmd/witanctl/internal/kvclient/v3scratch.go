package kvclient

import (
	"context"
	"errors"
	"iter"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// v3Scratch has a lease for each key: with auth, a put is checked against all keys of its lease.
type v3Scratch struct {
	space  *v3
	prefix string
	ttl    int64

	mu     sync.Mutex
	leases []clientv3.LeaseID
}

func (s *v3) Scratch(_ context.Context, dir string, ttl time.Duration) (Scratch, error) {
	return &v3Scratch{space: s, prefix: treefile.Below(dir), ttl: int64(ttl / time.Second)}, nil
}

func (b *v3Scratch) Key(ctx context.Context, name, value string) (ScratchKey, error) {
	s, key := b.space, b.prefix+name
	lease, err := s.grant(ctx, 0, b.ttl)
	if err != nil {
		return ScratchKey{}, err
	}
	b.mu.Lock()
	b.leases = append(b.leases, lease)
	b.mu.Unlock()
	put := func(ctx context.Context) (*clientv3.PutResponse, error) {
		ctx, cancel := s.bounded(ctx)
		defer cancel()
		return s.client.Put(ctx, key, value, clientv3.WithLease(lease))
	}
	first, err := put(ctx)
	return ScratchKey{
		Put: func(ctx context.Context) error {
			_, err := put(ctx)
			return err
		},
		Get: func(ctx context.Context, quorum bool) error {
			var opts []clientv3.OpOption
			if !quorum {
				opts = append(opts, clientv3.WithSerializable())
			}
			_, err := s.get(ctx, key, opts...)
			return err
		},
		Watch: func(ctx context.Context) iter.Seq[error] { return s.events(ctx, key, first.Header.Revision+1) },
	}, err
}

// events yields nil for each event of a key, and at last an error.
func (s *v3) events(ctx context.Context, key string, from int64) iter.Seq[error] {
	return func(yield func(error) bool) {
		for r, err := range s.watch(ctx, only(key), false, clientv3.WithRev(from)) {
			if err != nil {
				yield(err)
				return
			}
			for range r.Events {
				if !yield(nil) {
					return
				}
			}
		}
	}
}

func (b *v3Scratch) Remove(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, err := forEach(ctx, b.leases, func(ctx context.Context, id clientv3.LeaseID) (ended bool, err error) {
		ctx, cancel := b.space.bounded(ctx)
		defer cancel()
		if _, err = b.space.client.Revoke(ctx, id); errors.Is(err, rpctypes.ErrLeaseNotFound) {
			err = nil
		}
		return err == nil, err
	})
	return err
}
