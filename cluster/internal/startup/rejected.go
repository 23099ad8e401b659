package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// reject stops the member because its data is unfit for the cluster, and keeps later starts out.
func (s *starter) reject(reason error) {
	// A new directory stays free for discardRejectedInitialMember.
	if s.Members.Directory.Published() || s.id.Joined || s.id.Lineage != "" || !s.cfg.ReplaceLostSelf {
		reason = s.dir.Reject(reason)
	}
	s.Life.Fail(reason)
}

// refused is peer.Config.Refused.
func (s *starter) refused(by uint64, err error) {
	if !errors.Is(err, peer.ErrForeignData) || !strings.Contains(err.Error(), membership.OlderCopy) {
		s.rejections.Refused(by, err)
		return
	}
	err = fmt.Errorf("cluster: refused where member %x should be: %w", by, err)
	hasLeader := func(r *replica.Replica) bool { return r.LeaderInfo().ID != 0 }
	if !s.Life.Reached(lifecycle.Serving) && !slices.ContainsFunc(s.Groups.Replicas(), hasLeader) {
		s.reject(err)
		return
	}
	select {
	case s.calledOld <- err:
	default:
	}
}

// appealToQuorum handles a peer that calls the directory old after the member has found a leader, until ctx ends.
// If a quorum knows the member by this start, the majority was set back together and has gone on. It outvotes the
// peer, which must not stop it in turn.
func (s *starter) appealToQuorum(ctx context.Context) {
	for {
		select {
		case reason := <-s.calledOld:
			select { // its start is published by then
			case <-s.Life.Entered(lifecycle.Serving):
			case <-time.After(s.Members.MetaGroup.Timeout):
			case <-ctx.Done():
			}
			err := s.Members.MetaGroup.ReadIndex(ctx)
			self, _ := s.Members.State.Record(s.id.MemberID)
			if ctx.Err() == nil && !s.Life.Reached(lifecycle.Closing) && (err != nil || self.ProcessNonce != s.processNonce) {
				s.reject(reason)
			}
		case <-ctx.Done():
			return
		}
	}
}
