package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
)

// storeAddress puts the peer URLs of a member with a cluster key into the table. Without that, the others know
// them only from its calls, and members that have all moved cannot call each other.
//
// It runs after Publish, so the cluster has accepted this directory and has reached this process. If the member does
// not respond at its stored URLs, that was at the new ones. If it does respond there, the stored URLs stay: the new
// ones are unproven, or this process is a copy. Package healthlog and doctor report a mismatch that stays.
func (s *starter) storeAddress(ctx context.Context) error {
	self, _ := s.Members.State.Record(s.id.MemberID)
	given, invalid := membership.ParsePeerURLs(s.cfg.PeerURLs)
	if s.cfg.Join != JoinOnly || invalid != nil || slices.Equal(self.PeerURLs, given) {
		return nil
	}
	if err := s.checkNoRival(ctx, 1); err != nil { // until Publish, a clone takes its original for itself
		return err
	}
	if s.cfg.RunsAt(ctx, s.id, self.PeerURLs) != "" {
		return nil
	}
	switch err := s.Members.Update(ctx, self.ID, given); {
	case err == nil:
		s.cfg.Log.Info().Strs("from", self.PeerURLs).Strs("to", given).Msg("the cluster has stored the new address of this member")
	case !errors.Is(err, membership.ErrPeerURLExists):
		return fmt.Errorf("cluster: store the address of this member: %w", err)
	}
	return nil
}

// locatePause is the pause before each search of locateMembers.
const locatePause = 2 * time.Second

// locateMembers looks for the other members at --join until this one serves. If all have a new address or scheme,
// no stored URL works. A URL found here is tried after the stored ones, and the handshake checks who is there.
func (s *starter) locateMembers(ctx context.Context) {
	for directory := s.Members.Directory; s.cfg.Join == JoinOnly; {
		select {
		case <-time.After(locatePause):
		case <-s.Life.Entered(lifecycle.Serving):
			return
		case <-ctx.Done():
			return
		}
		for member, urls := range s.cfg.Locate(ctx, s.id) {
			if directory.Announced(member) == nil {
				directory.Announce(member, urls)
			}
		}
	}
}
