package startup

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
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
	// Only the text tells an old copy from a wiped directory. All releases send the same.
	if !errors.Is(err, peer.ErrForeignData) || !strings.Contains(err.Error(), "is an older copy") {
		s.rejections.Refused(by, err)
		return
	}
	err = fmt.Errorf("cluster: refused where member %x should be: %w", by, err)
	if !s.Life.Reached(lifecycle.Serving) {
		s.reject(err)
		return
	}
	select {
	case s.calledOld <- err:
	default:
	}
}

// appealToQuorum handles a peer that calls the directory of a serving member old, until ctx ends. If a
// quorum still knows the member by this start, the majority was set back together and has gone on. A single
// member that returns must not stop it.
func (s *starter) appealToQuorum(ctx context.Context) {
	for {
		select {
		case reason := <-s.calledOld:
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
