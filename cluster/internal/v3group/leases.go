package v3group

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/flat"
)

// minTTL returns the shortest TTL in seconds: one and a half election timeouts, rounded up.
func (s *Group) minTTL() int64 {
	return int64((s.Group.ElectionTimeout*3/2 + time.Second - 1) / time.Second)
}

// LeaseGrant implements v3kv.Leases.
func (s *Group) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	grant := &pb.LeaseGrantRequest{ID: r.ID, TTL: max(r.TTL, s.minTTL())}
	if grant.ID == 0 {
		grant.ID = 1 + rand.Int64N(math.MaxInt64) //nolint:gosec // an id is no secret: LeaseLeases lists them
	}
	result, err := s.do(ctx, grant)
	if err != nil {
		return nil, err
	}
	return &pb.LeaseGrantResponse{Header: s.headerAt(result.Revision), ID: grant.ID, TTL: grant.TTL}, nil
}

// LeaseRevoke implements v3kv.Leases.
func (s *Group) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	result, err := s.do(ctx, r)
	if err != nil {
		return nil, err
	}
	return &pb.LeaseRevokeResponse{Header: s.headerAt(result.Revision)}, nil
}

// LeaseKeepAlive implements v3kv.Leases. A renewal is a log entry, so every later leader knows of it.
func (s *Group) LeaseKeepAlive(ctx context.Context, ids ...int64) ([]*pb.LeaseKeepAliveResponse, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var renewal any = flat.KeepAlive(ids)
	result, err := s.propose(ctx, renewal)
	for err == nil && errors.Is(result.Err, flat.ErrOutcomeUnknown) { // renewing twice does no harm
		result, err = s.propose(ctx, renewal)
	}
	if err != nil {
		return nil, memberError(err)
	}
	if len(result.TTLs) != len(ids) {
		return nil, memberError(flat.ErrOutcomeUnknown)
	}
	header := s.headerAt(result.Revision)
	responses := make([]*pb.LeaseKeepAliveResponse, len(ids))
	for i, id := range ids {
		responses[i] = &pb.LeaseKeepAliveResponse{Header: header, ID: id, TTL: result.TTLs[i]}
	}
	return responses, nil
}

// LeaseTimeToLive implements v3kv.Leases.
func (s *Group) LeaseTimeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	if err := s.linearize(ctx); err != nil {
		return nil, err
	}
	resp, err := s.Store.TimeToLive(r, s.Group.Clock.Estimate())
	if err != nil {
		return nil, memberError(err)
	}
	s.fillHeader(resp.Header)
	return resp, nil
}

// LeaseLeases implements v3kv.Leases.
func (s *Group) LeaseLeases(ctx context.Context, _ *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	if err := s.linearize(ctx); err != nil {
		return nil, err
	}
	resp := s.Store.Leases()
	s.fillHeader(resp.Header)
	return resp, nil
}

// FirstLeaseKey implements v3kv.Leases.
func (s *Group) FirstLeaseKey(id int64, from []byte) ([]byte, error) {
	key, err := s.Store.FirstLeaseKey(id, from)
	if err != nil {
		return nil, memberError(err)
	}
	return key, nil
}
