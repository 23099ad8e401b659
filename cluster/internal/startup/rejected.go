package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// A peer that refuses this member may be the odd one out: if a majority was set back to old disks and has gone on,
// that peer knows of starts, removals and versions that the cluster no longer has. So a member that has ever served
// stops only after it has heard the others (hearing.go). Silence decides nothing.
//
// One peer's word does hold a starting member out of raft. An old copy would otherwise form a quorum with a member
// that has missed the same writes, and the two would lose them.

// hearingPause is the pause between two hearings.
const hearingPause = time.Second

const heldAdvice = "start the other members, which decide; if the others are no quorum, stop all members and run witan recover on all their directories; " +
	"if only this machine was set back, put its newest data back, or " + datadir.RejoinAdvice

// dispute is what other members have against this process.
type dispute struct {
	news      wakeup.Signal // a refusal by either side
	strangers chan stranger // see hearStrangers
	estranged sync.Map      // the ids of the strangers that hearStrangers has confirmed
	calledOld atomic.Bool
	once      sync.Once              // a start is held at most once
	held      atomic.Pointer[string] // the name of the member on whose word this one takes no raft messages, or nil
}

func (d *dispute) isHeld() bool { return d.held.Load() != nil }

// reject stops the member because its data is unfit for the cluster, and keeps later starts out.
func (s *starter) reject(reason error) {
	// A new directory stays free for discardRejectedInitialMember.
	if s.Members.Directory.Published() || s.id.Joined || s.id.Lineage != "" || !s.cfg.ReplaceLostSelf {
		reason = s.dir.Reject(reason)
	}
	s.Life.Fail(reason)
}

// admit is peer.Config.Admit. If most members look like old copies, this one is the odd one out.
func (s *starter) admit(member uint64, c *peer.Claim) error {
	err := s.Members.Directory.Admit(member, c)
	if errors.Is(err, membership.ErrRolledBack) {
		s.dispute.news.Wake()
	} else if errors.Is(err, membership.ErrStranger) {
		select {
		case s.dispute.strangers <- stranger{member, c}:
		default: // it calls again
		}
	} else if _, estranged := s.dispute.estranged.Load(member); estranged && err == nil {
		return membership.ErrStranger
	}
	return err
}

// refused is peer.Config.Refused.
func (s *starter) refused(by uint64, err error) {
	if errors.Is(err, peer.ErrForeignData) {
		s.dispute.once.Do(func() { s.hold(by) })
	}
	switch {
	case isAny(err, peer.ErrForeignData, peer.ErrExpelled) && s.Members.Directory.Published():
		s.dispute.news.Wake()
	case errors.Is(err, peer.ErrTooOld) && s.Life.Reached(lifecycle.Serving):
		// Its own cluster's version cannot rise without it. Package healthlog reports the peer.
	case errors.Is(err, peer.ErrExpelled):
		s.Members.NoteRemoval(err)
	default:
		s.rejections.Refused(by, err)
	}
}

// hold keeps the member out of raft, unless it has had a leader. Its publication then asks the quorum.
func (s *starter) hold(by uint64) {
	s.dispute.calledOld.Store(true)
	if slices.ContainsFunc(s.Groups.Replicas(), func(r *replica.Replica) bool { return r.LeaderInfo().Changes > 0 }) {
		return
	}
	s.dispute.held.Store(new(s.Members.Directory.NameOf(by)))
	if err := s.dir.CountStart(false); err != nil {
		s.Life.Fail(err)
	}
}

// release ends a hold.
func (s *starter) release() {
	s.dispute.once.Do(func() {}) // waits for hold
	if err := s.dir.CountStart(true); err != nil {
		s.Life.Fail(err)
		return
	}
	s.cfg.Log.Warn().Str("name", *s.dispute.held.Swap(nil)).Str("help", "keep the data of that member, and see WitanDataDiffers in docs/alerts.md").
		Msg("a member knows a newer data directory of this one, but a majority goes on with this directory")
}

// waitingUnlessHeld is Config.Waiting for reasons that a hold overrides.
func (s *starter) waitingUnlessHeld(what string) {
	if by := s.dispute.held.Load(); by != nil {
		what = fmt.Sprintf("%s says that its data directory is an older copy; %s", *by, heldAdvice)
	}
	s.cfg.Waiting(what)
}

// appealToQuorum hears the other members for as long as there are refusals or a hold, until ctx ends.
func (s *starter) appealToQuorum(ctx context.Context) {
	for logged := false; ; {
		if !s.dispute.isHeld() {
			select {
			case <-s.dispute.news:
			case <-ctx.Done():
				return
			}
		}
		if !s.Peers.Hashes.AwaitRelease() { // its finding is the more exact one
			return
		}
		h := s.hear(ctx)
		switch unfit, removal, by := h.unfit(), h.removal(), s.dispute.held.Load(); {
		case ctx.Err() != nil || !s.Members.Directory.Published():
		case unfit != nil:
			s.reject(unfit)
			return
		case removal != nil:
			s.Members.NoteRemoval(removal)
			return
		case by != nil && h.vouched():
			s.release()
		case by != nil && !logged:
			logged = true
			s.cfg.Log.Warn().Str("name", *by).Str("help", heldAdvice).Msg("a member says that this data directory is an older copy; waiting for the others")
		}
		select {
		case <-time.After(hearingPause):
		case <-ctx.Done():
			return
		}
	}
}
