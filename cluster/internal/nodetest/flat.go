package nodetest

import (
	"errors"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/poll"
)

// Space returns the flat key space of a member, when the cluster has gained it.
func Space(t *testing.T, n *cluster.Node) (space flatapi.Space) {
	t.Helper()
	poll.Until(t, "the member has the flat key space", func() bool {
		space, _ = n.Flat()
		return space != nil
	})
	return space
}

// FlatPut puts a key and returns its revision.
func FlatPut(t *testing.T, s flatapi.Space, key, value string, lease int64) int64 {
	t.Helper()
	resp, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})
	if err != nil {
		t.Fatalf("put %s: %v", key, err)
	}
	return resp.Header.Revision
}

// FlatGet reads a key linearizably. It returns nil if there is none.
func FlatGet(t *testing.T, s flatapi.Space, key string) *mvccpb.KeyValue {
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

// IsCompacted reports whether a read at a revision is refused as compacted.
func IsCompacted(t *testing.T, s flatapi.Space, revision int64) bool {
	_, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Revision: revision}, nil)
	return errors.Is(err, rpctypes.ErrGRPCCompacted)
}
