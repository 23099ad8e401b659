package services

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// This file keeps the down records in step with the keys that change without the route: it writes the record of an
// instance that has expired, and removes that of an instance which has written its own key again.
//
// Every member sees every event, and makes sure that its work is done. The leader goes first, so the others usually
// find nothing to do. Nothing is handed over when the leader changes, and a leader of an earlier release does no harm.

const (
	// followerDelay is the leader's head start.
	followerDelay = 2 * time.Second
	// retryDelay is the pause after a failure, such as the loss of the quorum.
	retryDelay = time.Second
	// maxPending bounds the events that wait for one followerDelay together.
	maxPending = 10_000
	// replayWindow is how many indexes a member looks back when it starts. It may have stopped before its write.
	replayWindow = 1000
)

// Run keeps the down records until ctx ends. It sleeps while no instance comes or goes.
func (s *Server) Run(ctx context.Context) {
	self := s.config.Member.Status().ID
	for again := true; again; again = ctxtime.Sleep(ctx, retryDelay) {
		s.followInstances(ctx, self)
	}
}

// followInstances returns when ctx ends or the watcher fails.
func (s *Server) followInstances(ctx context.Context, self uint64) {
	w, start, err := s.watchInstances(ctx)
	if err != nil {
		return
	}
	defer w.Close()
	wake := wakeup.New()
	for ctx.Err() == nil {
		var pending []*store.Event
		e, err := w.Poll(wake)
		for ; e != nil; e, err = w.Poll(wake) {
			tooOld := e.Index <= start && e.Action == store.ActionExpire && s.isOld(e)
			if comesOrExpires(e) && !tooOld {
				pending = append(pending, e)
			}
			if len(pending) == maxPending {
				break
			}
		}
		switch {
		case len(pending) > 0:
			s.settleAll(ctx, self, pending)
		case err != nil:
			return
		default:
			select {
			case <-wake:
			case <-ctx.Done():
			}
		}
	}
}

// watchInstances returns a watcher that begins a little before the member's index, and that index.
func (s *Server) watchInstances(ctx context.Context) (*watch.Watcher, uint64, error) {
	req := watch.Request{Key: root, Recursive: true, Stream: true, Own: true}
	fromNow, a, err := s.source.Watch(ctx, req)
	if err != nil {
		return nil, 0, err
	}
	req.From = a.Index - min(a.Index, replayWindow) + 1
	fromEarlier, _, err := s.source.Watch(ctx, req)
	if err != nil { // the history is shorter
		return fromNow, a.Index, nil
	}
	fromNow.Close()
	return fromEarlier, a.Index, nil
}

func comesOrExpires(e *store.Event) bool {
	atInstance := e.Node.Key.Depth() == root.Depth()+2 && !e.Node.Dir
	return atInstance && (e.Action == store.ActionExpire || e.Prev == nil)
}

func (s *Server) settleAll(ctx context.Context, self uint64, events []*store.Event) {
	if leader, _ := s.config.Member.Leader(); leader.ID != self && !ctxtime.Sleep(ctx, followerDelay) {
		return
	}
	for _, e := range events {
		for isTransient(s.settle(ctx, e)) {
			if !ctxtime.Sleep(ctx, retryDelay) {
				return
			}
		}
	}
}

// settle does what an event leaves to do. It looks at the member's own copy first, so that it usually sends nothing.
func (s *Server) settle(ctx context.Context, e *store.Event) error {
	key := e.Node.Key
	if e.Action != store.ActionExpire {
		return s.removeOutdated(ctx, key, e.Index)
	}
	if expiry, err := s.unrecordedExpiry(ctx, key, e.Index-1); expiry == nil {
		return err
	}
	if _, err := nodeIn(s.source.Get(ctx, cluster.Read{Key: key, Quorum: true})); err != nil {
		return err
	}
	expiry, err := s.unrecordedExpiry(ctx, key, e.Index-1)
	if expiry == nil {
		return err
	}
	return s.recordExpiry(ctx, expiry)
}

// removeOutdated removes the record of an instance if that is older than the instance's return at index.
func (s *Server) removeOutdated(ctx context.Context, instance store.Key, index uint64) error {
	record, err := s.node(ctx, downKey(instance))
	if record == nil || record.ModifiedIndex > index {
		return err
	}
	if _, err := s.config.Member.Do(ctx, s.command(remove(record)), 0); err != nil {
		return err
	}
	s.trimDown(ctx, instance.Parent())
	return nil
}
