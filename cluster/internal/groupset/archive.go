package groupset

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
)

const (
	// usersPausePerByte spaces the records of users, each of which has all of them: about 1 MB a second.
	usersPausePerByte = time.Microsecond
	// lowDiskPin is how long a base may keep old versions on a disk that is almost full.
	lowDiskPin = time.Minute
)

var (
	errReplaced = errors.New("the member has caught up from a snapshot")
	errGained   = errors.New("the cluster has gained the v3 key space")
	errPinned   = errors.New("the base was given up, because the disk of the data directory is almost full")
)

// ArchiveMember returns the groups as an archive.Writer sees them. program names this build.
func (s *Set) ArchiveMember(name, program string) archive.Member {
	return archiveMember{s, name, program}
}

// archiveMember implements archive.Member.
type archiveMember struct {
	set           *Set
	name, program string
}

func (m archiveMember) Chain() archive.Chain {
	members := m.set.Members
	return archive.Chain{Member: m.name, ClusterID: members.Identity.ClusterID, Founding: members.Directory.Origin().Founding}
}

func (m archiveMember) CatchUp(ctx context.Context) error {
	_, err := m.set.Current(ctx)
	return err
}

func (m archiveMember) WallClock() time.Time { return m.set.V3Config.WallClock() }

func (m archiveMember) PeerClocks(ctx context.Context) []archive.ClockReading {
	members := m.set.Members.State.Members()
	readings := make([]archive.ClockReading, len(members))
	var wg sync.WaitGroup
	for i, other := range members {
		if other.ID == m.set.Members.Identity.MemberID {
			continue
		}
		wg.Go(func() {
			for _, url := range other.PeerURLs {
				if r, err := m.set.Members.Dialer.ReadClock(ctx, url); err == nil {
					readings[i] = r
					return
				}
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(readings, func(r archive.ClockReading) bool { return r.At.IsZero() })
}

func (m archiveMember) Follow(tap *archive.Tap) archive.Feed {
	f := &archiveFeed{archiveMember: m, tap: tap, closed: make(chan struct{})}
	f.groups, _ = m.set.Running()
	for i, g := range f.groups {
		g.SetObserver(&raftgroup.Observer{
			Applied: func(raftIndex, hash uint64, entry []byte, changes bool) {
				tap.Add(archive.Record{Group: i, RaftIndex: raftIndex, Hash: hash, Entry: entry}, changes)
			},
			Replaced: func() { tap.Break(errReplaced) },
		})
	}
	go f.followUsers()
	return f
}

// archiveFeed implements archive.Feed.
type archiveFeed struct {
	archiveMember
	groups []*Group
	tap    *archive.Tap
	closed chan struct{}

	mu     sync.Mutex // taken before the locks of the table and of the Tap
	tables membership.AuthTables
	users  *archive.Users // tables, encoded
}

func (f *archiveFeed) followUsers() {
	for {
		changed := f.set.Members.State.Changed()
		users := f.syncUsers()
		select {
		case <-time.After(time.Duration(len(users.V2)+len(users.V3)) * usersPausePerByte):
		case <-f.closed:
		}
		select {
		case <-changed:
		case <-f.closed:
			return
		}
	}
}

// syncUsers returns the present users, and records them if they have changed.
func (f *archiveFeed) syncUsers() *archive.Users {
	f.mu.Lock()
	defer f.mu.Unlock()
	state := f.set.Members.State
	tables, claimsV3, first := state.Auth(), state.ClaimsV3(), f.users == nil
	if first || tables != f.tables || claimsV3 != f.users.FoundedWithV3 {
		f.tables = tables
		f.users = &archive.Users{V2: []byte(tables.V2.Encode()), V3: []byte(tables.V3.Encode()), Unified: tables.V3.Unified, FoundedWithV3: claimsV3}
		if !first {
			f.tap.Add(archive.Record{Users: f.users}, true)
		}
	}
	return f.users
}

func (f *archiveFeed) Sync() uint64 {
	progress := f.set.Members.State.Auth().Version()
	for _, g := range f.groups {
		_, raftIndex := g.Store.Position()
		progress += raftIndex
	}
	f.syncUsers()
	if groups, _ := f.set.Running(); len(groups) > len(f.groups) {
		f.tap.Break(errGained)
	}
	return progress
}

func (f *archiveFeed) Pin() (h archive.BaseHeader, snapshots []archive.Snapshot, _ error) {
	h.Program, h.Users = f.program, *f.syncUsers()
	for _, g := range f.groups {
		snap, err := g.Store.Snapshot()
		if err != nil {
			for _, s := range snapshots {
				s.Close()
			}
			return h, nil, err
		}
		o := f.set.storeConfig().Options(g.Entry)
		h.Stores = append(h.Stores, archive.Store{V3: g.V3 != nil, Group: o.Group, Groups: o.Groups, History: o.History, FirstIndex: o.FirstIndex})
		snapshots = append(snapshots, &baseSnapshot{Snapshot: snap, set: f.set, pinned: time.Now()})
	}
	return h, snapshots, nil
}

func (f *archiveFeed) Close() {
	close(f.closed)
	for _, g := range f.groups {
		g.SetObserver(nil)
	}
}

// baseSnapshot is a snapshot that fails after lowDiskPin if the member needs the space.
type baseSnapshot struct {
	raftgroup.Snapshot
	set    *Set
	pinned time.Time
	out    io.Writer
}

func (s *baseSnapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	s.out = w
	return s.set.CopySnapshot(s, s.Snapshot, stop)
}

func (s *baseSnapshot) Write(p []byte) (int, error) {
	if s.set.Disk.Low() && time.Since(s.pinned) > lowDiskPin {
		return 0, errPinned
	}
	return s.out.Write(p)
}
