package startup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// A copy of a directory from the days when its member was the only voter is a quorum by itself. It elects itself, and
// gives the terms and indexes of the real cluster to other entries. Raft cannot tell the two logs apart, and would
// splice them on all members. Boot counts do not help, since the copy counts on.
//
// Nobody joins or is promoted without the only voter, so it admits no member that says otherwise
// (membership.ErrStranger). If such a member follows a leader, a quorum has gone on without this directory,
// which is then locked out.

// stranger is a member that was refused with membership.ErrStranger.
type stranger struct {
	id    uint64
	claim *peer.Claim
}

// hearStrangers runs until ctx ends.
func (s *starter) hearStrangers(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case other := <-s.dispute.strangers:
			// While the log is replayed, the table is that of the past.
			if s.Members.MetaGroup.ReadIndex(ctx) != nil || !errors.Is(s.Members.Directory.Admit(other.id, other.claim), membership.ErrStranger) {
				continue
			}
			// A promoted member passes for a learner while it replays its log, and may have connections from then.
			s.dispute.estranged.Store(other.id, nil)
			s.Members.Transport.Recheck()
			if s.followsLeader(ctx, other) {
				s.reject(fmt.Errorf("cluster: the data directory is an older copy, from before member %x joined or was promoted, and the cluster has gone on; "+
					"keep it if clients have written to it since; put the newest data back, or %s", other.id, datadir.RejoinAdvice))
				return
			}
			if s.Members.Transport.AllowLog(other.id) {
				s.cfg.Log.Warn().Str("member", peer.Target(other.id)).Strs("peers", s.urlsOf(other)).
					Msg("this data directory is an older copy, from before another member joined; that member is refused")
			}
		}
	}
}

// followsLeader holds only within one founding, because a recovered member may not know all members of its former cluster.
func (s *starter) followsLeader(ctx context.Context, other stranger) bool {
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, s.cfg.ElectionTimeout))
	defer cancel()
	for _, u := range s.urlsOf(other) {
		if d, err := s.Members.Transport.Describe(ctx, other.id, u); err == nil && d.Member == other.id {
			return d.InSync && d.Founding == s.Members.Directory.BootstrapID()
		}
	}
	return false
}

func (s *starter) urlsOf(other stranger) []string {
	if other.claim.URLs == "" { // this member has opened the connection
		return s.Members.Directory.Addresses(other.id)
	}
	return strings.Split(other.claim.URLs, ",")
}
