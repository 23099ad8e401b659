package groupset

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
)

// Connections returns the counter of the open raft connections from a member.
func (s *Set) Connections(member uint64) *atomic.Int64 {
	n, _ := s.connections.LoadOrStore(member, new(atomic.Int64))
	return n.(*atomic.Int64)
}

func (s *Set) peerIn(g *Group, member uint64) catchup.Peer {
	_, heard := s.Members.Transport.Alive(member)
	return catchup.Peer{
		ID: member, Acknowledged: s.Members.Transport.Acknowledged(member, g.Shard), Heard: heard, Connected: s.Connections(member).Load() > 0,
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
	if leader, _, _ := g.Leader(); err != nil || leader != g.Self && leader != 0 { // it may win an election again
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
	return g.Followers.Droppable(catchup.Log{
		First: first, Commit: at.Commit, Due: limit, BytesAfter: g.LogBytesAfter, Room: room, SnapshotBytes: s.SnapshotBytes(g),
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

// NoStore is the group number by which a member asks for no store, and only says that it is fetching a store.
// Its raft does not run meanwhile, so the leaders would take it for dead. Earlier releases reject the number.
const NoStore = -1

// storeFetcher is a groupstore.Transport that shows its progress, and makes the leaders keep their logs.
type storeFetcher struct {
	set   *Set
	group groupid.Entry
}

// FetchStore implements groupstore.Transport.
func (f storeFetcher) FetchStore(ctx context.Context, peerURL string, group int) (io.ReadCloser, error) {
	ctx, stop := context.WithCancel(ctx)
	in, err := f.set.Members.Transport.FetchStore(ctx, peerURL, group)
	if err != nil {
		stop()
		return nil, err
	}
	r := &fetchedStore{in: in, stop: stop, transfer: f.set.Transfers.Begin(catchup.Progress{Step: catchup.Receive, Group: f.group})}
	for _, u := range f.set.RebuildFrom {
		r.announcing.Go(func() { f.announce(ctx, u) })
	}
	return r, nil
}

// announce asks a member for NoStore until ctx ends.
func (f storeFetcher) announce(ctx context.Context, peerURL string) {
	for ctx.Err() == nil {
		if in, err := f.set.Members.Transport.FetchStore(ctx, peerURL, NoStore); err == nil {
			in.Close()
		}
		select {
		case <-time.After(catchup.Absence / 6):
		case <-ctx.Done():
		}
	}
}

type fetchedStore struct {
	in       io.ReadCloser
	transfer *catchup.Transfer

	stop       context.CancelFunc
	announcing sync.WaitGroup
}

func (r *fetchedStore) Read(b []byte) (int, error) { return io.TeeReader(r.in, r.transfer).Read(b) }

func (r *fetchedStore) Close() error {
	// A store reads no further than the last byte of its snapshot.
	defer time.AfterFunc(time.Second, r.stop).Stop()
	_, err := r.in.Read(make([]byte, 1))
	r.transfer.End(errors.Is(err, io.EOF))
	r.stop()
	r.announcing.Wait()
	return r.in.Close()
}
