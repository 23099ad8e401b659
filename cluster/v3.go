package cluster

import "github.com/witan-kv/witan/store/v3kv"

// Flat returns the v3 key space, which etcd's v3 API serves. A cluster gains it when all members
// support it. If that is about to happen, Flat waits a moment. Its error is a gRPC status that says what
// the cluster waits for.
func (n *Node) Flat() (v3kv.Space, error) {
	g, err := n.groups.AwaitV3()
	if err != nil {
		return nil, err
	}
	return g, nil
}
