package v3api

import (
	"context"
	"errors"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
)

// clusterService is etcd's service Cluster. It has the members of /v2/members, and needs no v3 key space.
type clusterService struct {
	pb.UnsafeClusterServer
	*Services
}

func (s clusterService) MemberList(ctx context.Context, r *pb.MemberListRequest) (_ *pb.MemberListResponse, err error) {
	members := s.member.Members()
	if r.Linearizable {
		if members, err = s.member.CurrentMembers(ctx); err != nil {
			return nil, err
		}
	}
	return &pb.MemberListResponse{Header: s.header(), Members: memberMessages(members...)}, nil
}

func (s clusterService) MemberAdd(ctx context.Context, r *pb.MemberAddRequest) (*pb.MemberAddResponse, error) {
	urls, err := s.peerURLs(ctx, r.PeerURLs)
	if err != nil {
		return nil, err
	}
	add := s.member.AddMember
	if r.IsLearner {
		add = s.member.AddLearner
	}
	m, err := add(ctx, urls)
	if err != nil {
		return nil, s.changeFailed(ctx, "MemberAdd", err)
	}
	return &pb.MemberAddResponse{Header: s.header(), Member: memberMessages(m)[0], Members: s.members()}, nil
}

func (s clusterService) MemberRemove(ctx context.Context, r *pb.MemberRemoveRequest) (*pb.MemberRemoveResponse, error) {
	if err := s.member.RemoveMember(ctx, r.ID); err != nil {
		return nil, s.changeFailed(ctx, "MemberRemove", err)
	}
	return &pb.MemberRemoveResponse{Header: s.header(), Members: s.members()}, nil
}

func (s clusterService) MemberUpdate(ctx context.Context, r *pb.MemberUpdateRequest) (*pb.MemberUpdateResponse, error) {
	urls, err := s.peerURLs(ctx, r.PeerURLs)
	if err != nil {
		return nil, err
	}
	if err := s.member.UpdateMember(ctx, r.ID, urls); err != nil {
		return nil, s.changeFailed(ctx, "MemberUpdate", err)
	}
	return &pb.MemberUpdateResponse{Header: s.header(), Members: s.members()}, nil
}

func (s clusterService) MemberPromote(ctx context.Context, r *pb.MemberPromoteRequest) (*pb.MemberPromoteResponse, error) {
	if err := s.member.PromoteMember(ctx, r.ID); err != nil {
		return nil, s.changeFailed(ctx, "MemberPromote", err)
	}
	return &pb.MemberPromoteResponse{Header: s.header(), Members: s.members()}, nil
}

// header returns the header of a response, which has no revision.
func (s clusterService) header() *pb.ResponseHeader {
	var h *pb.ResponseHeader
	if space, err := s.member.Flat(); err == nil {
		h = space.Header()
	} else {
		h = treeStatus(s.member.Status()).Header
	}
	h.Revision = 0
	return h
}

func (s clusterService) members() []*pb.Member { return memberMessages(s.member.Members()...) }

func memberMessages(members ...cluster.Member) []*pb.Member {
	out := make([]*pb.Member, len(members))
	for i, m := range members {
		out[i] = &pb.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs, IsLearner: m.IsLearner}
	}
	return out
}

// peerURLs parses the URLs of a request. Clients know etcd's error by its text, so its cause is only logged.
func (s clusterService) peerURLs(ctx context.Context, raw []string) (cluster.PeerURLs, error) {
	for i, u := range raw {
		raw[i] = strings.TrimSpace(u)
	}
	urls, err := cluster.ParsePeerURLs(raw)
	if err != nil {
		s.config.Logger.Warn().Str("error", access.Clip(err.Error())).Str("client", clientOf(ctx)).Msg("a membership change was refused")
		return nil, rpctypes.ErrGRPCMemberBadURLs
	}
	if err := s.config.Guard.CheckPeerURLs(urls); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	return urls, nil
}

// changeFailed returns etcd's error for a change that was rejected or is unfinished, and logs the exact
// cause. Unary does both for any other error.
func (s clusterService) changeFailed(ctx context.Context, method string, err error) error {
	log := s.config.Logger.With().Err(err).Str("method", method).Str("client", clientOf(ctx)).Logger()
	if _, ok := errors.AsType[*cluster.UnfinishedError](err); ok {
		log.Warn().Msg("a membership change takes long; it continues in the background")
		return rpctypes.ErrGRPCTimeout
	}
	if rejection := changeRejection(err); rejection != nil {
		log.Warn().Msg("a membership change was refused")
		return rejection
	}
	return err
}

// changeRejection returns the status for a rejected change, and nil for any other error.
func changeRejection(err error) error {
	switch unsafe, isUnsafe := errors.AsType[*cluster.UnsafeChangeError](err); {
	case isUnsafe && unsafe.Unreachable:
		return rpctypes.ErrGRPCUnhealthy
	case isUnsafe:
		return rpctypes.ErrGRPCMemberNotEnoughStarted
	case errors.Is(err, cluster.ErrPeerURLExists):
		return rpctypes.ErrGRPCPeerURLExist
	case errors.Is(err, cluster.ErrIDExists):
		return rpctypes.ErrGRPCMemberExist
	case errors.Is(err, cluster.ErrNoMember), errors.Is(err, cluster.ErrMemberRemoved):
		return rpctypes.ErrGRPCMemberNotFound
	case errors.Is(err, cluster.ErrNotLearner):
		return rpctypes.ErrGRPCMemberNotLearner
	case errors.Is(err, cluster.ErrLearnerNotReady):
		return rpctypes.ErrGRPCLearnerNotReady
	case errors.Is(err, cluster.ErrTooManyLearners):
		return rpctypes.ErrGRPCTooManyLearners
	case errors.Is(err, cluster.ErrLearnersUnsupported):
		return status.Error(codes.FailedPrecondition, err.Error())
	case errors.Is(err, cluster.ErrChangePending):
		return status.Error(codes.Unavailable, err.Error())
	}
	return nil
}
