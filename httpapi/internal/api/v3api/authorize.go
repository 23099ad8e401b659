package v3api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// This file decides who may make a call (docs/internals/v3-contract.md §9). The class in the method's row of
// route.Table comes first, and then what the request needs. Whatever has no rule is rejected.

// isPublic reports whether everybody may make a call, so that its credentials are not looked at.
func isPublic(rt *route.Route, req any) bool {
	switch r := req.(type) {
	case *pb.AuthenticateRequest:
		return true
	case *pb.AlarmRequest:
		return r.Action == pb.AlarmRequest_GET
	}
	return rt.Write == route.Public && rt.Pattern != ""
}

// authorizeClass returns nil if the caller is of the class that a method is for.
func authorizeClass(r *access.V3Rights, rt *route.Route) error {
	switch rt.Write {
	case route.Root:
		return r.NotRoot
	case route.ByKey, route.AnyCaller:
		return r.NoKeys
	default: // the method has no row
		return rpctypes.ErrGRPCPermissionDenied
	}
}

// authorize returns nil if the caller may make a request.
func (s *Services) authorize(ctx context.Context, r *access.V3Rights, rt *route.Route, req any) error {
	switch req := req.(type) {
	case *pb.AuthUserGetRequest:
		if r.IsUser(req.Name) {
			return nil
		}
	case *pb.AuthRoleGetRequest:
		if r.HasRole(req.Role) {
			return nil
		}
	}
	if r.Guest && !r.Grant.WritesAny() && changesLease(req) {
		return r.Denied()
	}
	if err := authorizeClass(r, rt); err != nil || rt.Write != route.ByKey || r.AllKeys {
		return err
	}
	return s.authorizeKeys(ctx, r, req)
}

func changesLease(req any) bool {
	switch req.(type) {
	case *pb.LeaseGrantRequest, *pb.LeaseKeepAliveRequest, *pb.LeaseRevokeRequest:
		return true
	}
	return false
}

func changesKeys(req any) bool {
	switch req.(type) {
	case *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest, *pb.LeaseRevokeRequest,
		*v3lockpb.LockRequest, *v3lockpb.UnlockRequest,
		*v3electionpb.CampaignRequest, *v3electionpb.ProclaimRequest, *v3electionpb.ResignRequest:
		return true
	}
	return false
}

// whilePermitted returns a context whose write is dropped if it still waits when the caller loses the
// permission. version is that of the rights which have permitted req.
func (s *Services) whilePermitted(ctx context.Context, caller access.V3Caller, version [2]uint64, rt *route.Route, req any) context.Context {
	return reauth.With(ctx, func() error {
		now, _ := caller.LocalRights()
		if now.Version == version {
			return nil
		}
		return s.authorize(ctx, new(now), rt, req)
	})
}

// authorizeKeys is authorize for a user who may not use all keys.
func (s *Services) authorizeKeys(ctx context.Context, r *access.V3Rights, req any) error {
	switch req := req.(type) {
	case *pb.TxnRequest:
		return s.authorizeTxn(ctx, r, req)
	case *pb.LeaseTimeToLiveRequest, *pb.LeaseLeasesRequest:
		return nil // see authorizeResponse
	case *pb.LeaseRevokeRequest: // it deletes keys, so this member must know all that the lease has
		if _, err := (leaseService{Services: s}).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: req.ID}); err != nil {
			return err
		}
	}
	n, known := needOf(ctx, req)
	if !known {
		return rpctypes.ErrGRPCPermissionDenied
	}
	if err := n.authorize(r); err != nil || n.lease == 0 {
		return err
	}
	return s.authorizeLease(n.lease, r.Grant.WritesUntil)
}

// authorizeTxn checks all compares and both branches, whichever would run.
func (s *Services) authorizeTxn(ctx context.Context, r *access.V3Rights, txn *pb.TxnRequest) error {
	for _, c := range txn.GetCompare() {
		if err := s.authorizeKeys(ctx, r, c); err != nil {
			return err
		}
	}
	for _, branch := range [...][]*pb.RequestOp{txn.GetSuccess(), txn.GetFailure()} {
		for _, op := range branch {
			if req := requestOf(op); req != nil { // the store rejects an empty operation
				if err := s.authorizeKeys(ctx, r, req); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// requestOf returns the request in an operation of a transaction, or nil if it has none.
func requestOf(op *pb.RequestOp) any {
	switch op := op.GetRequest().(type) {
	case *pb.RequestOp_RequestRange:
		return op.RequestRange
	case *pb.RequestOp_RequestPut:
		return op.RequestPut
	case *pb.RequestOp_RequestDeleteRange:
		return op.RequestDeleteRange
	case *pb.RequestOp_RequestTxn:
		return op.RequestTxn
	default:
		return op
	}
}

// authorizeResponse checks the responses whose keys cannot be told from the request.
func (s *Services) authorizeResponse(r *access.V3Rights, resp any) error {
	if r.AllKeys {
		return nil
	}
	switch resp := resp.(type) {
	case *pb.LeaseTimeToLiveResponse:
		for _, key := range resp.Keys {
			if !r.Grant.Reads(key, nil) {
				return rpctypes.ErrGRPCPermissionDenied
			}
		}
	case *pb.LeaseLeasesResponse:
		for _, l := range resp.Leases {
			if err := s.authorizeLease(l.ID, r.Grant.ReadsUntil); err != nil {
				return err
			}
		}
	}
	return nil
}

// authorizeLease returns nil if all keys of a lease are covered. It skips to the end of each range that is,
// so it costs a seek for each permission at most, however many keys there are.
func (s *Services) authorizeLease(id int64, coveredUntil func(key []byte) (end []byte, ok bool)) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	for from := []byte{}; from != nil; {
		key, err := space.FirstLeaseKey(id, from)
		if key == nil {
			return err
		}
		var covered bool
		if from, covered = coveredUntil(key); !covered {
			return rpctypes.ErrGRPCPermissionDenied
		}
	}
	return nil
}
