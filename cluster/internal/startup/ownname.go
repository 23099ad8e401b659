package startup

import (
	"context"
	"time"
)

// ownNamePause is the pause between two calls of a member without a leader to its own name.
const ownNamePause = 500 * time.Millisecond

// watchOwnName looks for a peer at this member's former address whenever it has no leader, until ctx ends.
func (s *starter) watchOwnName(ctx context.Context) {
	for {
		select {
		case <-time.After(ownNamePause):
		case <-ctx.Done():
			return
		}
		if !s.Groups.InSync() {
			s.Members.Transport.TryOwnName(ctx)
		}
	}
}
