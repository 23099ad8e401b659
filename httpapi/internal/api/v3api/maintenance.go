package v3api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/buildinfo"
)

// JSON leaves out a field that is 0. These fields are never 0 in etcd, so scripts expect them of an empty store too.
const (
	leastSize = 4096 // of dbSize and dbSizeInUse; one page
	emptyHash = 1    // stands for the hash 0. Other hashes stay, because members of earlier releases must agree
)

// maintenanceService is etcd's service Maintenance.
type maintenanceService struct {
	pb.UnsafeMaintenanceServer
	*Services
}

// Status needs neither a quorum nor a v3 key space. Its version is etcd 3's even where /version says 2.3.8:
// a client that asks here has chosen v3, and picks features by the response.
func (s maintenanceService) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	var r *pb.StatusResponse
	if space, err := s.member.Flat(); err == nil {
		r = space.Status()
	} else {
		r = treeStatus(s.member.Status())
	}
	if r.Version = s.member.EtcdVersion(); !buildinfo.AtLeast(r.Version, 3, 0) {
		r.Version = buildinfo.V3
	}
	r.DbSize, r.DbSizeInUse = max(r.DbSize, leastSize), max(r.DbSizeInUse, leastSize)
	r.StorageVersion = cluster.VersionsOf(r.Version).Storage
	r.IsLearner = slices.ContainsFunc(s.member.Members(), func(m cluster.Member) bool { return m.ID == r.Header.MemberId && m.IsLearner })
	r.DowngradeInfo = &pb.DowngradeInfo{}
	if noLeader := rpctypes.ErrNoLeader.Error(); r.Leader == 0 && !slices.Contains(r.Errors, noLeader) {
		r.Errors = slices.Insert(r.Errors, 0, noLeader)
	}
	return r, nil
}

// treeStatus describes a member without a v3 key space by its first key group, whose leader v2 shows.
func treeStatus(s cluster.Status) *pb.StatusResponse {
	first := s.Groups[0]
	r := &pb.StatusResponse{
		Header: &pb.ResponseHeader{ClusterId: s.ClusterID, MemberId: s.ID, Revision: int64(s.ClosedIndex), RaftTerm: first.Term},
		Leader: first.Leader, RaftTerm: first.Term, RaftIndex: first.RaftIndex, RaftAppliedIndex: first.RaftIndex,
	}
	for _, g := range s.Groups {
		r.DbSize += g.StoreBytes
	}
	r.DbSizeInUse = r.DbSize
	return r
}

func (s maintenanceService) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	return space.Alarm(ctx, r)
}

func (s maintenanceService) Defragment(ctx context.Context, _ *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	space, err := s.member.Flat()
	if err == nil {
		err = space.Defragment(ctx)
	}
	if err != nil {
		return nil, err
	}
	return &pb.DefragmentResponse{}, nil
}

func (s maintenanceService) Hash(ctx context.Context, _ *pb.HashRequest) (*pb.HashResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	resp, err := space.Hash(ctx)
	if err == nil {
		resp.Hash = cmp.Or(resp.Hash, emptyHash)
	}
	return resp, err
}

func (s maintenanceService) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	space, err := s.member.Flat()
	if err != nil {
		return nil, err
	}
	resp, err := space.HashKV(ctx, r)
	if err == nil {
		resp.Hash = cmp.Or(resp.Hash, emptyHash)
	}
	return resp, err
}

func (s maintenanceService) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	switch err := s.member.MoveLeader(ctx, r.TargetID); {
	case errors.Is(err, cluster.ErrNotLeader):
		return nil, rpctypes.ErrGRPCNotLeader
	case errors.Is(err, cluster.ErrBadTransferee):
		return nil, rpctypes.ErrGRPCBadLeaderTransferee
	case err != nil:
		return nil, err
	}
	return &pb.MoveLeaderResponse{}, nil
}

func (maintenanceService) Downgrade(context.Context, *pb.DowngradeRequest) (*pb.DowngradeResponse, error) {
	return nil, status.Error(codes.FailedPrecondition,
		"witan cannot be downgraded to a version of etcd; --max-cluster-version keeps the way back to an earlier witan open during an upgrade")
}
