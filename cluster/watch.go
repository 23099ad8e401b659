package cluster

import (
	"context"

	"github.com/witan-kv/witan/watch"
)

// Watch registers a watcher on this member. The caller must close it. Every matching event above
// Answer.Index is delivered, so a client can resume from there.
func (n *Node) Watch(_ context.Context, req watch.Request) (*watch.Watcher, Answer, error) {
	if refused := req.Key.CheckLength(); refused != nil {
		a, err := n.refuse(refused)
		return nil, a, err
	}
	w, index, err := n.keys.Watch(req)
	if err != nil {
		return nil, Answer{Index: index}, err
	}
	g := n.keys.Route(req.Key)
	_, raftIndex := g.Store.Position()
	return w, Answer{Index: index, RaftIndex: raftIndex, Term: g.Term()}, nil
}
