package startup

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
)

// Two clusters with one cluster key look the same to clients. So a member that has never had a peer gives way to a
// cluster that runs at its --join: at its start to any, and while it serves only to one of several members, so that
// a stray single member cannot stop it. Nothing is recorded, and silence decides nothing.
//
// A restored or recovered cluster is exempt, because the cluster that it replaces may still run.

// rivalPause is the pause between two checks of a member that serves.
const rivalPause = 5 * time.Second

// isLone reports whether that rule applies. The table must be current. The result holds until changed is closed.
func (s *starter) isLone() (lone bool, changed <-chan struct{}) {
	only, changed := s.Members.State.OnlyMember(s.id.MemberID)
	return only && s.cfg.Join == joinOnly && s.id.Lineage == "" && len(s.Members.State.Table().Removed) == 0, changed
}

// checkNoRival returns an error if this member is lone, and another cluster of at least minSize members runs.
func (s *starter) checkNoRival(ctx context.Context, minSize int) error {
	lone, changed := s.isLone()
	if !lone {
		return nil
	}
	err := s.cfg.CheckNoRival(ctx, s.id, s.Members.State.PeerMembers(), minSize)
	if err == nil {
		return nil
	}
	select {
	case <-changed: // the response may be from a member that has just joined
		return s.checkNoRival(ctx, minSize)
	default:
		return rivalError{err}
	}
}

// rivalError ends a start without another attempt.
type rivalError struct{ error }

// watchForRival finds a cluster that was down when this member started. It runs while the member is lone.
func (s *starter) watchForRival(ctx context.Context) {
	for {
		select {
		case <-time.After(rivalPause):
		case <-ctx.Done():
			return
		}
		if !s.Life.Reached(lifecycle.Serving) {
			continue
		}
		if lone, _ := s.isLone(); !lone {
			return
		}
		if err := s.checkNoRival(ctx, 2); err != nil {
			s.Life.Fail(err)
			return
		}
	}
}
