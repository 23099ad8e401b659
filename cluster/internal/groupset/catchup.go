package groupset

import (
	"io"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
)

func (s *Set) peerIn(g *Group, member uint64) catchup.Peer {
	_, heard := s.Members.Transport.Alive(member)
	return catchup.Peer{
		ID: member, Acknowledged: s.Members.Transport.Acknowledged(member, g.Shard), Heard: heard, Connected: s.Members.Transport.Link(member).Inbound,
	}
}

// SnapshotBytes estimates the size of a snapshot. A key group knows only its size on disk, which is compressed.
func (s *Set) SnapshotBytes(g *Group) int64 {
	if g.V3 == nil {
		return s.StoreBytes(g)
	}
	stats := g.V3.Store.Stats()
	return stats.LiveBytes + stats.HistoryBytes
}

// droppableLog is raftgroup.Config.DroppableLog.
func (s *Set) droppableLog(g *Group, limit uint64) uint64 {
	first, err := s.Host.FirstIndex(g.Shard)
	if err != nil {
		return limit
	}
	var peers []catchup.Peer
	for _, m := range s.Members.State.Members() {
		if m.ID != g.Self {
			peers = append(peers, s.peerIn(g, m.ID))
		}
	}
	// Beyond its usual limit the log may be as large as the space that it leaves, so it never makes the disk short.
	room := max(int64(raftgroup.LogBytes(s.storeCount(), s.diskSize)), raftgroup.SpareBytes(s.Disk, s.raftGroups()))
	at, _ := s.Host.Position(g.Shard)
	leader, _, _ := g.Leader()
	return g.Followers.Droppable(catchup.Log{
		Follows: leader != g.Self && leader != 0, // without a leader it may win again
		First:   first, Commit: at.Commit, Due: limit, BytesAfter: g.LogBytesAfter, Room: room, SnapshotBytes: s.SnapshotBytes(g),
	}, peers)
}

// Behind returns how many entries a member still lacks after its snapshots, in the groups that this member leads.
func (s *Set) Behind(member uint64) (entries uint64) {
	groups, _ := s.Running()
	for _, g := range groups {
		if at, _ := s.Host.Position(g.Shard); g.IsLeader() {
			entries += g.Followers.Behind(s.peerIn(g, member), at.Commit)
		}
	}
	return entries
}

// beginInstall is raftgroup.Config.Installing.
func (s *Set) beginInstall(group groupid.Entry) (io.Writer, func(complete bool)) {
	size := datadir.SnapshotBytes(s.Dir.Path, group.Shard, s.Meta.Self)
	t := s.Transfers.Begin(catchup.Progress{Step: catchup.Install, Group: group, Total: size})
	return t, t.End
}
