package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/store"
)

// ErrIndexNotReached says that WaitIndex has timed out.
var ErrIndexNotReached = errors.New("this member has not reached the requested index in time; try again, or ask another member")

// maxIndexPoll is the longest pause between two looks at the frontier. WaitIndex
// polls so that the number of waiting clients costs the apply loop nothing.
const maxIndexPoll = 50 * time.Millisecond

// WaitIndex returns when this member knows every change of key, and below it, up
// to index. After timeout, where 0 means the request time-out, the error is
// ErrIndexNotReached.
func (n *Node) WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, cmp.Or(timeout, n.cfg.requestTimeout()), ErrIndexNotReached)
	defer cancel()
	for pause := time.Millisecond / 2; n.keys.Frontier() < index; pause = min(pause+pause/2, maxIndexPoll) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-n.life.Stopped():
			return ErrStopped
		}
	}
	if !key.IsRoot() && n.keys.Route(key).Store.Frontier() >= index {
		return nil
	}
	// Another group has the index. Until the group of key is past it too, that
	// group could still make a change with a lower one.
	return n.keys.WaitClosed(ctx, index)
}

// getAt reads a node as it was right after the index r.At.
func (n *Node) getAt(ctx context.Context, r Read) (Answer, error) {
	if r.Quorum && r.At > n.keys.Frontier() {
		if err := n.keys.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	if r.At > n.keys.Frontier() {
		return n.refuse(&store.Error{Code: store.CodeIndexNaN, Cause: fmt.Sprintf(
			`"atIndex" is above what this member has seen; add minIndex=%d to wait for it`, r.At)})
	}
	if err := n.WaitIndex(ctx, r.Key, r.At, 0); err != nil {
		return Answer{}, err
	}
	g := n.keys.Route(r.Key)
	var found store.Reading
	var refused *store.Error
	if r.Key.IsRoot() {
		found, refused = store.ReadRoot(n.keys.Stores(), r.Recursive, r.At)
	} else {
		found, refused = g.Store.ReadAt(r.Key, r.Recursive, r.At)
	}
	if refused != nil {
		return Answer{Index: refused.Index}, refused
	}
	_, raftIndex := g.Store.Position()
	_, term, _ := g.Leader()
	return Answer{Event: found.Event, Tree: found.Tree, Index: r.At, RaftIndex: raftIndex, Term: term}, nil
}
