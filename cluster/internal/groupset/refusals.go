package groupset

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

// Only the receiver knows that it has refused a snapshot for lack of room, and a new member has no client URL at which
// an operator's tools could ask. So the sender asks after each transfer, and shows the response in its own metrics.

// RefusalSubject is the subject of the poll to which members respond with Refusals.Own. It is part of the peer protocol.
const RefusalSubject = "snapshot-refused"

// refusalPause is the pause between two polls while a member refuses.
const refusalPause = 5 * time.Second

// Refusals says which members have no room for a snapshot.
type Refusals struct {
	Own atomic.Bool // this member has refused a snapshot, and received none since

	sent  wakeup.Signal // a transfer from this member has ended
	peers atomic.Pointer[map[uint64]bool]
}

// TransferEnded is called after each snapshot to or from this member.
func (r *Refusals) TransferEnded(sending, complete bool) {
	if sending {
		r.sent.Wake() // a small snapshot looks complete even if it was refused
	} else if complete {
		r.Own.Store(false)
	}
}

// LacksRoom reports whether another member refuses its snapshots.
func (s *Set) LacksRoom(member uint64) bool {
	peers := s.Refusals.peers.Load()
	return peers != nil && (*peers)[member]
}

// watchRefusals keeps LacksRoom up to date until ctx ends.
func (s *Set) watchRefusals(ctx context.Context) {
	for again := (<-chan time.Time)(nil); ; {
		select {
		case <-s.Refusals.sent:
		case <-again:
		case <-ctx.Done():
			return
		}
		others := s.Members.Directory.OtherIDs()
		polling, cancel := context.WithTimeout(ctx, max(leastPollTime, s.Meta.ElectionTimeout))
		s.Refusals.peers.Store(new(maps.Collect(membership.Poll(polling, s.Members, others, RefusalSubject, false))))
		cancel()
		if again = nil; slices.ContainsFunc(others, s.LacksRoom) {
			again = time.After(refusalPause)
		}
	}
}
