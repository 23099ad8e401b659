package groupset

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// This file decides what a leader gives up for the receiver of a snapshot. It gives up more if it cannot commit without that member.

// WatchReceiver calls abort if the snapshot that begins now must end. The caller must call stop.
func (s *Set) WatchReceiver(g *Group, member uint64, abort func()) (stop func()) {
	if s.PausesSnapshots(g, member) {
		abort()
		return func() {}
	}
	ctx, stop := s.WatchReader(context.Background())
	go func() {
		for ctxtime.Sleep(ctx, time.Second) {
			// Dragonboat streams one snapshot of a group at a time.
			if awaited := s.awaitedVoters(g); len(awaited) > 0 && !slices.Contains(awaited, member) {
				g.Followers.GiveUp(member, catchup.ForQuorum)
				abort()
				return
			}
		}
		if errors.Is(context.Cause(ctx), ErrSlowReader) {
			g.Followers.GiveUp(member, catchup.ForDisk)
			abort()
		}
	}()
	return stop
}

// PausesSnapshots reports whether a member needs a snapshot, and must wait because it was given up.
func (s *Set) PausesSnapshots(g *Group, member uint64) bool {
	return g.Followers.Paused(member) && s.needsSnapshot(g, member) && !slices.Contains(s.awaitedVoters(g), member)
}

// FitSnapshot cuts this member's history of a key group for a receiver with little room, if the quorum waits for a
// snapshot. The history of the v3 group cannot be cut without a quorum.
func (s *Set) FitSnapshot(g *Group, room int64) {
	if g.V3 == nil && len(s.awaitedVoters(g)) > 0 {
		g.FitSnapshot(room)
	}
}

// awaitedVoters returns the voters that need a snapshot, if this member leads g and has no quorum without them.
func (s *Set) awaitedVoters(g *Group) (awaited []uint64) {
	if !knowsFollowers(g) {
		return nil
	}
	voters, current := g.Voters(), 1
	for _, id := range voters {
		switch _, heard := s.Members.Transport.Alive(id); {
		case id == g.Self || !heard:
		case s.needsSnapshot(g, id):
			awaited = append(awaited, id)
		default:
			current++
		}
	}
	if current > len(voters)/2 {
		return nil
	}
	return awaited
}

// knowsFollowers reports whether this member leads g, and its followers have had the time to respond.
func knowsFollowers(g *Group) bool {
	leader := g.LeaderInfo()
	return leader.ID == g.Self && time.Since(leader.Since) > g.ElectionTimeout/2
}

func (s *Set) needsSnapshot(g *Group, member uint64) bool {
	first, err := s.Host.FirstIndex(g.Shard)
	return err == nil && s.Members.Transport.Acknowledged(member, g.Shard)+1 < first
}
