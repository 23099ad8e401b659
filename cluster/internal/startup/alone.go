package startup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
)

// Two clusters with one cluster key look the same to clients. So a member that has never had a peer gives way to a
// cluster that runs at its --join: at its start to any, and while it serves only to one of several members, so that
// a stray single member cannot stop it. Nothing is recorded, and silence decides nothing.
//
// restored.go has the rule for a member that was restored from a backup.

// rivalPause is the pause between two checks of a member that serves.
const rivalPause = 5 * time.Second

// isLone reports whether that rule applies. The table must be current. The result holds until changed is closed.
func (s *starter) isLone() (lone bool, changed <-chan struct{}) {
	only, changed := s.Members.State.OnlyMember(s.id.MemberID)
	return only && s.cfg.Join == JoinOnly && s.id.Lineage == "" && len(s.Members.State.Table().Removed) == 0, changed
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
	}
	if errors.Is(err, bootstrap.ErrEarlyCopy) {
		return finalError{err}
	}
	return finalError{fmt.Errorf("%w; %s; %s", err, s.describeDataDir(), rivalAdvice)}
}

// rivalAdvice leaves the choice to the operator: the order of the starts decides who gives way, not the data.
const rivalAdvice = "either cluster may be the stray one, so first see what the other holds: witanctl --cluster-key FILE --endpoints CLIENT_URL du; " +
	"to keep both, take the other out of --join; " +
	"to keep this cluster and give up the other, stop the members of the other, move their data directories aside, and start this member and then those; " +
	"to give up this cluster's keys and users, root's password included, move this data directory aside and start again"

// describeDataDir says where the cluster of a lone member comes from, and whether clients have used it.
func (s *starter) describeDataDir() string {
	origin, founder := "with TLS, as witan init does", s.id.Members[0].PeerURLs[0]
	if !strings.HasPrefix(founder, "https://") {
		origin = "by a start without the cluster key"
	}
	use := "no key was ever written to it"
	if s.wasWritten() {
		use = "clients have written keys to it"
	}
	return fmt.Sprintf("the data directory %s holds a cluster of its own, founded at %s %s, and %s", s.cfg.DataDir, founder, origin, use)
}

// wasWritten reports whether clients have written keys since the cluster began. The stores must be open.
func (s *starter) wasWritten() bool {
	v3 := s.Groups.V3()
	written := v3 != nil && v3.Store.Revision() > 1
	for _, g := range s.Groups.Keys.Groups {
		written = written || g.Store.Frontier() > s.id.FirstIndex
	}
	return written
}

// isUnused reports whether the cluster has never held a key.
func (s *starter) isUnused() bool {
	return s.Life.Reached(lifecycle.Serving) && s.id.Lineage == "" && !s.wasWritten()
}

// watchForRival finds a cluster that was down when this member started. It runs until the member has a peer.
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
		if lone, _ := s.isLone(); !lone && !s.isRestoredAlone() {
			return
		}
		if err := cmp.Or(s.checkNoRival(ctx, 2), s.checkNoLiveCluster(ctx, 2)); err != nil {
			s.Life.Fail(err)
			return
		}
	}
}
