// Package flatspace serves the flat key space of etcd's v3 API from one raft group.
//
// A [Machine] is the store of that group, which a cluster gains at version 2. Its [Space] takes writes
// through the log, makes reads linearizable, refuses what the quota or the disk has no room for, and
// keeps the history bounded. What a request means is left to package flat.
package flatspace

import (
	"cmp"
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
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/watch/flatwatch"
)

// Config holds the settings of a Space. The functions are required, and must be safe for concurrent use.
type Config struct {
	ClusterID uint64

	Retention  Retention
	QuotaBytes int64 // 0 means none
	MaxTxnOps  int   // 0 means 128
	TailBytes  int   // of recent events, kept in memory for watchers

	// Alone reports whether this member is the only one of its cluster. That holds until changed is closed.
	Alone func() (alone bool, changed <-chan struct{})
	// WallClock gives the time of a command.
	WallClock func() time.Time
	// Admit returns why this member proposes no commands, or nil.
	Admit func() error
	// ClusterVersion says which commands all members know.
	ClusterVersion func() int
	// StoreBytes returns the disk space of the store.
	StoreBytes func() int64
	Disk       Disk
	DiskBytes  int64 // the size of Disk
}

// Disk is the file system of the data directory. See datadir.Space.
type Disk interface {
	Low() bool
	Free() (free, lowWater int64)
}

// Space is the flat key space on one member. It is safe for concurrent use. Callers must not change
// its fields.
type Space struct {
	flatapi.Watches

	Group    *raftgroup.Group
	Store    *flat.Store
	Hub      *flatwatch.Hub
	Proposer *proposal.Proposer[flat.Command, flat.Result]

	cfg        Config
	reads      *replica.ReadBarrier
	aloneUntil atomic.Pointer[<-chan struct{}] // see linearize
	raised     atomic.Uint32                   // a bit for each type of alarm that a client has activated
	log        zerolog.Logger
	adviceLog  zerolog.Logger // for refusals, which may be many
}

var _ flatapi.Space = (*Space)(nil)

// newSpace returns the space of a machine whose replica has not started.
func newSpace(m *Machine, c raftgroup.Config) *Space {
	s := &Space{Store: m.Store, Hub: flatwatch.New(m.Store, m.Config.TailBytes), cfg: m.Config, log: c.Log}
	s.Watches = s.Hub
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
	s.loadAlarms()
	return s
}

func (s *Space) apply(raftIndex uint64, commands []flat.Command, results []flat.Result) ([]flat.Result, error) {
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

func (s *Space) restored() {
	s.loadAlarms()
	s.Hub.Skip()
}

// Leader implements flatapi.Space.
func (s *Space) Leader() uint64 { return s.Group.LeaderInfo().ID }

// Header implements flatapi.Space.
func (s *Space) Header() *pb.ResponseHeader { return s.headerAt(s.Store.Revision()) }

func (s *Space) headerAt(revision int64) *pb.ResponseHeader {
	h := &pb.ResponseHeader{Revision: revision}
	s.sign(h)
	return h
}

// sign completes a header that has its revision.
func (s *Space) sign(h *pb.ResponseHeader) {
	h.ClusterId, h.MemberId, h.RaftTerm = s.cfg.ClusterID, s.Group.Self, s.Group.Term()
}

// linearize waits until the store has every write that any client may have seen.
//
// The only member of a cluster need not ask raft, because no other store can be ahead of its own. One
// ReadIndex covers what former members have seen. A new member enters the table before it gets an entry.
func (s *Space) linearize(ctx context.Context) error {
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

// propose takes a command through the log. A refusal is in the result.
func (s *Space) propose(ctx context.Context, cmd flat.Command) (flat.Result, error) {
	if err := cmp.Or(s.cfg.Admit(), s.admit(cmd.Op)); err != nil {
		return flat.Result{}, err
	}
	applied, err := s.Proposer.Do(ctx, &cmd)
	if err != nil {
		return flat.Result{}, err
	}
	return applied.Outcome, nil
}

// do is propose for an operation whose refusal is an error.
func (s *Space) do(ctx context.Context, op any) (flat.Result, error) {
	result, err := s.propose(ctx, flat.Command{Op: op})
	if err == nil {
		err = result.Err
	}
	return result, memberError(err)
}

// memberError turns the errors of the store into those that flatapi names.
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
