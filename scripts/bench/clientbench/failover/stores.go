package failover

import (
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/openapi/client"
)

// api names a key space. Each has its own Raft group, and so its own election.
type api string

const (
	v2 api = "v2"
	v3 api = "v3"
)

// store is a plain client at one member. With a single endpoint, its requests wait there for the election.
type store interface {
	put(ctx context.Context, key, value string) error
	countWrites(ctx context.Context, key string) (int, error)
	close() error
}

func connectStores(url string) (map[api]store, error) {
	inV2, err := client.New(client.Config{Endpoints: []string{url}})
	if err != nil {
		return nil, err
	}
	inV3, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	return map[api]store{v2: v2Store{inV2}, v3: v3Store{inV3}}, nil
}

type v2Store struct{ client *client.Client }

func (s v2Store) put(ctx context.Context, key, value string) error {
	_, err := s.client.Set(ctx, key, value, nil)
	return err
}

func (s v2Store) countWrites(ctx context.Context, key string) (count int, _ error) {
	// The quorum read also brings the member's history up to date.
	_, err := s.client.Get(ctx, key, &client.GetOptions{Quorum: true})
	if errors.Is(err, client.ErrKeyNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	for _, err := range s.client.History(ctx, key) {
		if err != nil {
			return 0, err
		}
		count++
	}
	return count, nil
}

func (s v2Store) close() error {
	s.client.Close()
	return nil
}

type v3Store struct{ client *clientv3.Client }

func (s v3Store) put(ctx context.Context, key, value string) error {
	_, err := s.client.Put(ctx, key, value)
	return err
}

func (s v3Store) countWrites(ctx context.Context, key string) (int, error) {
	r, err := s.client.Get(ctx, key)
	if err != nil || len(r.Kvs) == 0 {
		return 0, err
	}
	return int(r.Kvs[0].Version), nil
}

// grant returns the name of a new lease.
func (s v3Store) grant(ctx context.Context) (string, error) {
	r, err := s.client.Grant(ctx, int64(leaseTTL.Seconds()))
	if err != nil {
		return "", err
	}
	return leaseName(int64(r.ID)), nil
}

func (s v3Store) close() error { return s.client.Close() }
