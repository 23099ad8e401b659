package v3group

import (
	"cmp"
	"context"
	"fmt"
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store"
)

// Status implements v3kv.Maintenance. Without a quota it reports the size to which the disk lets the
// store grow, because dashboards divide by that field.
func (s *Group) Status() *pb.StatusResponse {
	leader, term, _ := s.Group.Leader()
	_, applied := s.Store.Position()
	at, _ := s.Group.Host.Position(s.Group.Shard)
	applied = s.Group.Host.SkipEmpty(s.Group.Shard, applied, at.Commit)
	stats, size := s.Store.Stats(), s.cfg.StoreBytes()
	free, lowWater := s.cfg.Disk.Free()
	resp := &pb.StatusResponse{
		Header: s.Header(), Leader: leader, RaftTerm: s.Group.Offset.Term(term),
		RaftIndex: s.Group.Offset.Index(max(at.Commit, applied)), RaftAppliedIndex: s.Group.Offset.Index(applied),
		DbSize: size, DbSizeInUse: min(stats.LiveBytes+stats.HistoryBytes, size),
		DbSizeQuota: cmp.Or(s.cfg.QuotaBytes, size+max(free-lowWater, 0)),
	}
	if leader == 0 {
		resp.Errors = append(resp.Errors, rpctypes.ErrNoLeader.Error())
	}
	for _, a := range s.alarms() {
		resp.Errors = append(resp.Errors, fmt.Sprintf("memberID:%d alarm:%s", a.MemberID, a.Alarm))
	}
	return resp
}

// Defragment implements v3kv.Maintenance.
func (s *Group) Defragment(ctx context.Context) error {
	_, err := s.Store.Reclaim(store.ReclaimOptions{HistoryBytes: math.MaxInt64, Stop: ctx.Done()})
	if err == nil {
		err = s.cfg.DefragmentV2(ctx.Done())
	}
	return stoppedBy(ctx, err)
}

// Hash implements v3kv.Maintenance.
func (s *Group) Hash(ctx context.Context) (*pb.HashResponse, error) {
	resp, err := s.HashKV(ctx, new(pb.HashKVRequest))
	if err != nil {
		return nil, err
	}
	return &pb.HashResponse{Header: resp.Header, Hash: resp.Hash}, nil
}

// HashKV implements v3kv.Maintenance. It describes this member's replica, and needs no quorum.
func (s *Group) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	resp, err := s.Store.HashKV(r.Revision, ctx.Done())
	if err != nil {
		return nil, stoppedBy(ctx, err)
	}
	s.fillHeader(resp.Header)
	return resp, nil
}

// stoppedBy is memberError for work that the end of ctx interrupts.
func stoppedBy(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return memberError(err)
}
