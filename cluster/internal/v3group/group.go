// Package v3group serves the v3 key space of etcd's v3 API from one raft group.
//
// A [Machine] is the store of that group, which a cluster gains at version 2. Its [Group] takes writes
// through the log, makes reads linearizable, rejects what the quota or the disk has no room for, and
// keeps the history bounded. What a request means is left to package flat.
package v3group

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch/flatwatch"
)

// Config holds the settings of a Group. The functions are required, and must be safe for concurrent use.
type Config struct {
	ClusterID uint64

	Retention  Retention
	QuotaBytes int64 // 0 means none
	MaxTxnOps  int   // 0 means 128
	TailBytes  int   // of recent events, kept in memory for watchers

	// Alone reports whether this member is the only one of its cluster. That holds until changed is closed.
	Alone func() (alone bool, changed <-chan struct{})
	// Position returns how many members have a lower ID than this one.
	Position func() int
	// WallClock gives the time of a command.
	WallClock func() time.Time
	// Admit returns why this member proposes no commands, or nil.
	Admit func() error
	// ClusterVersion says which commands all members know.
	ClusterVersion func() int
	// StoreBytes returns the disk space of the store.
	StoreBytes func() int64
	// DefragmentV2 frees the garbage in the stores of the v2 keys, whose API has no such request.
	DefragmentV2 func(stop <-chan struct{}) error
	// ExcessBytes is that of raftgroup.Config.
	ExcessBytes func() int64
	// QuorumRoom returns for how many bytes of history a majority of the voters has room, but at least own, this member's room.
	QuorumRoom func(ctx context.Context, own int64) int64
	// WatchReader returns a context that ends if a slow reader keeps too much on the disk.
	WatchReader func(context.Context) (_ context.Context, stop func())
	Disk        Disk
	DiskBytes   int64 // the size of Disk
}

// Disk is the file system of the data directory. See datadir.Group.
type Disk interface {
	Low() bool
	Free() (free, lowWater int64)
}

// Group is the v3 key space on one member. It is safe for concurrent use. Callers must not change
// its fields.
type Group struct {
	v3kv.Watches

	Group    *raftgroup.Group
	Store    *flat.Store
	Hub      *flatwatch.Hub
	Proposer proposal.Client[flat.Command, flat.Result]

	cfg        Config
	started    time.Time // by cfg.WallClock
	reads      *replica.ReadBarrier
	aloneUntil atomic.Pointer[<-chan struct{}] // see linearize
	raised     atomic.Uint32                   // a bit for each type of alarm that a client has activated
	log        zerolog.Logger
	adviceLog  zerolog.Logger // for rejections, which may be many
}

var _ v3kv.Space = (*Group)(nil)

// newGroup returns the space of a machine whose replica has not started.
func newGroup(m *Machine, c raftgroup.Config) *Group {
	s := &Group{Store: m.Store, Hub: flatwatch.New(m.Store, m.Config.TailBytes), cfg: m.Config, log: c.Log}
	s.Watches, s.started = s.Hub, m.Config.WallClock()
	s.adviceLog = c.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
	s.Group, s.Proposer = raftgroup.New(c, raftgroup.Machine[flat.Command, flat.Result]{
		Store:    groupStore{m},
		Codec:    flat.Codec{Now: m.Config.WallClock},
		Renewals: renewals{},
		Apply:    s.apply,
		Publish:  s.Hub.Publish,
		Restored: s.restored,
	})
	s.reads = replica.NewReadBarrier(s.Group.ReadIndex)
	s.Store.SetReclaimTurn(m.Config.Position)
	s.loadAlarms()
	return s
}

func (s *Group) apply(raftIndex uint64, commands []flat.Command, results []flat.Result) ([]flat.Result, error) {
	results, err := s.Store.ApplyEntry(raftIndex, commands, results)
	if err != nil {
		return results, err
	}
	own := results[len(results)-len(commands):]
	for i := range commands {
		switch op := commands[i].Op.(type) {
		case *pb.AlarmRequest:
			s.loadAlarms()
		case flat.Trim:
			if own[i].Err == nil {
				s.logCut(op.Revision, op.Reason, commands[i].Origin)
			}
		}
	}
	return results, nil
}

func (s *Group) restored() {
	s.loadAlarms()
	s.Hub.Skip()
}

// Leader implements v3kv.Space.
func (s *Group) Leader() uint64 { return s.Group.LeaderInfo().ID }

// Header implements v3kv.Space.
func (s *Group) Header() *pb.ResponseHeader { return s.headerAt(s.Store.Revision()) }

func (s *Group) headerAt(revision int64) *pb.ResponseHeader {
	h := &pb.ResponseHeader{Revision: revision}
	s.fillHeader(h)
	return h
}

// fillHeader completes a header that has its revision.
func (s *Group) fillHeader(h *pb.ResponseHeader) {
	h.ClusterId, h.MemberId, h.RaftTerm = s.cfg.ClusterID, s.Group.Self, s.Group.Offset.Term(s.Group.Term())
}

// linearize waits until the store has every write that any client may have seen.
//
// The only member of a cluster need not ask raft, because no other store can be ahead of its own. One
// ReadIndex covers what former members have seen. A new member enters the table before it gets an entry.
func (s *Group) linearize(ctx context.Context) error {
	if changed := s.aloneUntil.Load(); changed != nil {
		select {
		case <-*changed:
			s.aloneUntil.CompareAndSwap(changed, nil)
		default:
			return nil
		}
	}
	alone, changed := s.cfg.Alone()
	err := s.reads.Wait(ctx)
	if alone && err == nil {
		until := changed // only this copy moves to the heap
		s.aloneUntil.Store(&until)
	}
	return err
}

// memberError turns the errors of the store into those that v3kv names.
func memberError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, flat.ErrOutcomeUnknown): // it may wrap an error that would say that nothing was done
		return status.Error(codes.Unavailable, "etcdserver: "+err.Error())
	case errors.Is(err, store.ErrClosed):
		return replica.ErrStopped
	}
	return err
}
