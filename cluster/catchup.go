package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// catchUpPause is the pause between two attempts. It is short because most attempts fail by a
// timeout.
const catchUpPause = 50 * time.Millisecond

// catchUp waits until this member has applied all entries that were committed before it started, so
// that no client reads the state from before the restart. It then publishes the member's name and
// client URLs.
func (n *Node) catchUp(ctx context.Context) error {
	n.cfg.reportWaiting("it catches up with its cluster")
	ctx, stop := n.untilRefused(ctx)
	defer stop()
	for {
		err := n.catchUpOnce(ctx)
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, ErrStopped):
			return n.awaitRemoval(ctx)
		case isAny(err, ErrExpelled, errOtherInstance, errRolledBack):
			return err
		}
		// Package healthlog reports the missing members.
		n.log.Debug().Err(err).Msg("not caught up yet")
		select {
		case <-time.After(catchUpPause):
		case <-ctx.Done():
		}
	}
}

// awaitRemoval handles a replica that stops during catchUp, which means that its group has removed
// this member. It asks the other members until one confirms that the removal is complete. That may
// take an election.
func (n *Node) awaitRemoval(ctx context.Context) error {
	for !n.probe(ctx) {
		select {
		case <-time.After(reconcileRetry):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-n.life.Stopped():
			return ErrStopped
		}
	}
	return n.expelledError()
}

func (n *Node) catchUpOnce(ctx context.Context) error {
	if err := replica.ReadIndexAll(ctx, n.raftGroups()); err != nil {
		return fmt.Errorf("cluster: catch up: %w", err)
	}
	for _, g := range n.keys.Groups {
		if err := g.DropLogStart(ctx); err != nil {
			return fmt.Errorf("cluster: group %d: drop the beginning of the log: %w", g.ID, err)
		}
	}
	if err := n.seedAuth(ctx); err != nil {
		return err
	}
	_, err := n.proposeMeta(ctx, &metaCommand{
		Op: opPublish, ID: n.id.MemberID, Name: n.cfg.Name, ClientURLs: slices.Sorted(slices.Values(n.cfg.AdvertiseClientURLs)),
		Instance: n.id.Instance, Boots: n.id.Boots, Nonce: n.processNonce,
	})
	switch {
	case isAny(err, ErrMemberRemoved, ErrNoMember):
		return n.expelledError()
	case err != nil:
		return fmt.Errorf("cluster: publish this member: %w", err)
	}
	if n.published.Swap(true) {
		return nil
	}
	n.id.Published = true
	return n.id.Save(n.cfg.DataDir)
}

// untilRefused returns a context that also ends when this member fails or is removed, with the
// reason as its cause.
func (n *Node) untilRefused(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		select {
		case <-n.life.Removed():
			cancel(n.expelledError())
		case err := <-n.life.Failed():
			cancel(err)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil); <-watching }
}

func (n *Node) expelledError() error {
	return fmt.Errorf("%w: %x", ErrExpelled, n.id.MemberID)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
