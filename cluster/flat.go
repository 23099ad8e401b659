package cluster

import (
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/flatapi"
)

// Flat returns the flat key space, which etcd's v3 API serves. Its error is a gRPC status that says
// what the member waits for.
func (n *Node) Flat() (flatapi.Space, error) { return nil, rpctypes.ErrGRPCNotCapable }
