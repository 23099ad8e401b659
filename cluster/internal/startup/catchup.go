package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/formats"
)

// catchUpPause is the pause between two attempts. It is short because most attempts fail by a
// timeout.
const catchUpPause = 50 * time.Millisecond

// catchUp waits until this member has applied all entries that were committed before it started, so
// that no client reads the state from before the restart. It then publishes the member's name and
// client URLs.
func (s *starter) catchUp(ctx context.Context) error {
	s.cfg.Waiting("it catches up with its cluster")
	ctx, stop := s.untilRejected(ctx)
	defer stop()
	for {
		err := s.catchUpOnce(ctx)
		if err := s.saveBootstrapID(); err != nil {
			return err
		}
		switch {
		case err == nil:
			return nil
		case errors.Is(err, membership.ErrRolledBack):
			return s.dir.Reject(err)
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isAny(err, membership.ErrLeaving, replica.ErrStopped): // a replica stops when its group has removed it
			s.cfg.Waiting("it is being removed, and exits when the other members no longer need it")
			return s.Members.AwaitRemoval(ctx)
		case isAny(err, membership.ErrExpelled, membership.ErrOtherInstance, errCannotEnableAuth), errors.As(err, new(finalError)):
			return err
		}
		// Package healthlog reports the missing members.
		s.cfg.Log.Debug().Err(err).Msg("not caught up yet")
		select {
		case <-time.After(catchUpPause):
		case <-ctx.Done():
		}
	}
}

// finalError ends a start without another attempt.
type finalError struct{ error }

func (s *starter) catchUpOnce(ctx context.Context) error {
	groups, err := s.Groups.Current(ctx)
	if err != nil {
		return fmt.Errorf("cluster: catch up: %w", err)
	}
	if err := s.checkNoRival(ctx, 1); err != nil { // before auth is enabled in a directory that was not meant
		return err
	}
	if err := s.Monitor.CheckNotLeftover(ctx); err != nil {
		return finalError{err}
	}
	if err := s.checkRestoredStart(ctx); err != nil {
		return err
	}
	for _, g := range groups {
		if err := g.DropLogStart(ctx); err != nil {
			return fmt.Errorf("cluster: group %s: drop the beginning of the log: %w", g.Name(), err)
		}
	}
	if err := s.seedAuth(ctx); err != nil {
		return err
	}
	if err := s.renumber(ctx, groups); err != nil {
		return fmt.Errorf("cluster: renumber the restored cluster: %w", err)
	}
	if err := s.requireAuth(ctx); err != nil {
		return err
	}
	if s.cfg.ErrIfNoAuth != nil && !s.Members.State.Auth().Enabled() {
		return finalError{s.cfg.ErrIfNoAuth}
	}
	s.continueTerms()
	s.Peers.Hashes.CompareCaughtUp(ctx)
	s.warnIfRenamed()
	if err := s.Members.Publish(ctx, s.cfg.Name, s.cfg.ClientURLs, s.processNonce); err != nil {
		return err
	}
	if !s.id.Published {
		if err := s.dir.UpdateIdentity(func(id *datadir.Identity) { id.Published = true }); err != nil {
			return err
		}
	}
	return s.storeAddress(ctx)
}

// awaitVote ends the start of a member that began as a non-voter, unless it is meant to stay a learner. Whoever
// sees it ready may stop the next member, so the quorum must be able to count on it. first says that no earlier
// start has published it.
func (s *starter) awaitVote(ctx context.Context, first bool) error {
	self, joining := s.id.MemberID, first && s.id.Joined
	if s.Members.State.IsLearner(self) || !joining && s.Members.VotesEverywhere(self) {
		return nil
	}
	s.cfg.Waiting("it has caught up, and waits to become a voter, for which the leaders must reach it at its peer URLs, and it must reach most voters")
	ctx, stop := s.untilRejected(ctx)
	defer stop()
	for s.Members.AwaitVote(ctx, self) != nil && ctx.Err() == nil {
		time.Sleep(catchUpPause)
	}
	return context.Cause(ctx)
}

// seedAuth moves the users and roles with which a cluster begins from the identity into the meta group's
// log, where members that join later find them. It runs before any client is served.
func (s *starter) seedAuth(ctx context.Context) (err error) {
	tree, v3 := s.id.Auth, s.id.V3Auth
	if tree == nil && v3 == nil {
		return nil
	}
	if tree != nil {
		err = s.Members.SeedAuth(ctx, tree)
	}
	if v3 != nil && err == nil {
		if v3.Enabled && len(v3.TokenKey) == 0 { // a backup has none
			v3 = v3.WithTokenKey(authlease.NewTokenKey())
		}
		err = s.Members.SeedV3Auth(ctx, v3)
	}
	if err != nil {
		return fmt.Errorf("cluster: restore users and roles: %w", err)
	}
	return s.dir.UpdateIdentity(func(id *datadir.Identity) { id.Auth, id.V3Auth = nil, nil })
}

var errCannotEnableAuth = errors.New("cluster: a cluster key needs auth, which is off, and the cluster's version is too low to enable it for both APIs; " +
	"first start all members without --cluster-key and --max-cluster-version")

// requireAuth enables auth if it is off, as after a salvage or the restore of a backup without users. It runs
// before the member is published, because a published member gives backups even while it starts.
func (s *starter) requireAuth(ctx context.Context) error {
	if !s.cfg.RequireAuth || s.Members.State.Auth().Enabled() {
		return nil
	}
	if s.Members.State.ClusterVersion() < formats.ClusterContinuity {
		return errCannotEnableAuth
	}
	enabled, err := s.Auth.EnableIfOff(ctx)
	if enabled {
		s.cfg.Log.Warn().Str("help", "set root's password with witanctl --cluster-key FILE user passwd root").
			Msg("the cluster had no auth; it is enabled now, because this member has a cluster key")
	}
	return err
}

// untilRejected returns a context that also ends when this member fails, is removed, or must open
// again to make room for a snapshot, with the reason as its cause.
func (s *starter) untilRejected(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	watching := make(chan struct{})
	reopenAt, mayReopen := s.reopenAfter()
	go func() {
		defer close(watching)
		for ctx.Err() == nil {
			select {
			case <-s.Life.Removed():
				cancel(s.Members.RemovedError())
			case err := <-s.Life.Failed():
				cancel(err)
			case <-s.noRoom:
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
