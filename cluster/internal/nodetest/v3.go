package nodetest

import (
	"errors"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store/v3kv"
)

// Space returns the v3 key space of a member, when the cluster has gained it.
func Space(t *testing.T, n *cluster.Node) (space v3kv.Space) {
	t.Helper()
	poll.Until(t, "the member has the flat key space", func() bool {
		space, _ = n.Flat()
		return space != nil
	})
	return space
}

// V3Put puts a key and returns its revision.
func V3Put(t *testing.T, s v3kv.Space, key, value string, lease int64) int64 {
	t.Helper()
	resp, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})
	if err != nil {
		t.Fatalf("put %s: %v", key, err)
	}
	return resp.Header.Revision
}

// V3Get reads a key linearizably. It returns nil if there is none.
func V3Get(t *testing.T, s v3kv.Space, key string) *mvccpb.KeyValue {
	t.Helper()
	resp, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte(key)}, nil)
	if err != nil {
		t.Fatalf("get %s: %v", key, err)
	}
	if len(resp.Kvs) == 0 {
		return nil
	}
	return resp.Kvs[0]
}

// IsCompacted reports whether a read at a revision is rejected as compacted.
func IsCompacted(t *testing.T, s v3kv.Space, revision int64) bool {
	_, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Revision: revision}, nil)
	return errors.Is(err, rpctypes.ErrGRPCCompacted)
}
