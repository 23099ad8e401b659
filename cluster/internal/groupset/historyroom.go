package groupset

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
)

// All members have the same history of the v3 keys, so a compaction for one member's disk costs everybody. A member
// that lacks room therefore asks the voters, and compacts only as far as is needed for a majority to have room.
//
// A voter that does not respond is taken to have room, since the asker may be the member that is cut off. So is a voter
// of a release without this poll, which compacts by itself. Only the leader can tell that a voter is down.

// HistoryRoomSubject is the subject of the poll to which Set.HistoryRoom responds. It is part of the peer protocol.
const HistoryRoomSubject = "v3-history-room"

// leastPollTime is enough for a new connection to a distant member.
const leastPollTime = 2 * time.Second

// HistoryRoom is a voter's response.
type HistoryRoom struct {
	Bytes int64    `json:"bytes"`          // of v3's history that its disk has room for
	Down  []uint64 `json:"down,omitempty"` // the voters that it does not hear, if it leads
}

// HistoryRoom returns this member's response.
func (s *Set) HistoryRoom() HistoryRoom {
	v3 := s.V3()
	if v3 == nil {
		return HistoryRoom{Bytes: math.MaxInt64}
	}
	return HistoryRoom{min(v3.HistoryLimit(), raftgroup.HistoryRoom(s.Disk, s.raftGroups())), s.downVoters(s.ByShard(v3.Group.Shard))}
}

func (s *Set) downVoters(g *Group) []uint64 {
	if !knowsFollowers(g) {
		return nil
	}
	return slices.DeleteFunc(g.Voters(), func(id uint64) bool {
		_, heard := s.Members.Transport.Alive(id)
		return heard || id == g.Self
	})
}

// quorumRoom is v3group.Config.QuorumRoom.
func (s *Set) quorumRoom(ctx context.Context, g *Group, own int64) int64 {
	voters := g.Voters()
	if !slices.Contains(voters, g.Self) {
		return math.MaxInt64
	}
	rooms := map[uint64]int64{}
	for _, id := range voters {
		rooms[id] = math.MaxInt64
	}
	ofMajority := func() int64 { return slices.Sorted(maps.Values(rooms))[(len(rooms)-1)/2] }
	ctx, cancel := context.WithTimeout(ctx, max(leastPollTime, g.ElectionTimeout))
	defer cancel()
	for id, response := range membership.Poll(ctx, s.Members, voters, HistoryRoomSubject, HistoryRoom{own, s.downVoters(g)}) {
		rooms[id] = min(rooms[id], response.Bytes)
		for _, down := range response.Down {
			// Until this member refuses writes, there is time for the other to restart.
			if s.Disk.Low() && slices.Contains(voters, down) {
				rooms[down] = 0
			}
		}
		if ofMajority() <= own {
			return own
		}
	}
	return ofMajority()
}
