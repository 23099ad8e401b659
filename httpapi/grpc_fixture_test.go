package httpapi_test

import (
	"context"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/store/v3kv"
)

// faultyNode is a real member whose v3 key space can be made to fail.
type faultyNode struct {
	*cluster.Node
	noSpace    error
	leaderless atomic.Bool
	put        func(context.Context, *pb.PutRequest) error // runs before each put, and may reject it
}

func (n *faultyNode) Flat() (v3kv.Space, error) {
	if n.noSpace != nil {
		return nil, n.noSpace
	}
	space, err := n.Node.Flat()
	return faultySpace{space, n}, err
}

type faultySpace struct {
	v3kv.Space
	node *faultyNode
}

func (s faultySpace) Leader() uint64 {
	if s.node.leaderless.Load() {
		return 0
	}
	return s.Space.Leader()
}

func (s faultySpace) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	if s.node.put != nil {
		if err := s.node.put(ctx, r); err != nil {
			return nil, err
		}
	}
	return s.Space.Put(ctx, r)
}
