package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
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
		if err := n.saveFounding(); err != nil {
			return err
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, ErrStopped): // a group has removed this member
			return n.members.AwaitRemoval(ctx)
		case isAny(err, ErrExpelled, membership.ErrOtherInstance, membership.ErrRolledBack):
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

func (n *Node) catchUpOnce(ctx context.Context) error {
	groups, err := n.currentGroups(ctx)
	if err != nil {
		return fmt.Errorf("cluster: catch up: %w", err)
	}
	for _, g := range groups {
		if err := g.DropLogStart(ctx); err != nil {
			return fmt.Errorf("cluster: group %s: drop the beginning of the log: %w", g.Name(), err)
		}
	}
	if err := n.seedAuth(ctx); err != nil {
		return err
	}
	if err := n.renumber(ctx, groups); err != nil {
		return fmt.Errorf("cluster: renumber the restored cluster: %w", err)
	}
	n.warnIfRenamed()
	if err := n.members.Publish(ctx, n.cfg.Name, n.cfg.AdvertiseClientURLs, n.processNonce); err != nil {
		return err
	}
	if n.id.Published {
		return nil
	}
	return n.updateIdentity(func(id *datadir.Identity) { id.Published = true })
}

// untilRefused returns a context that also ends when this member fails, is removed, or must open
// again to make room for a snapshot, with the reason as its cause.
func (n *Node) untilRefused(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	watching := make(chan struct{})
	reopenAt, mayReopen := n.reopenAfter()
	go func() {
		defer close(watching)
		for ctx.Err() == nil {
			select {
			case <-n.life.Removed():
				cancel(n.members.RemovedError())
			case err := <-n.life.Failed():
				cancel(err)
			case <-n.noRoom:
				if mayReopen && time.Now().After(reopenAt) {
					cancel(errNoSnapshotRoom)
				}
			case <-ctx.Done():
			}
		}
	}()
	return ctx, func() { cancel(nil); <-watching }
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
