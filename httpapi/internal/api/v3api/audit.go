package v3api

import (
	"cmp"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
)

// auditCall adds to record, which may be nil, what a call was about and how it ended. It adds no value.
func auditCall(record *access.Record, method string, req, resp any, err error) {
	if record == nil {
		return
	}
	var revision int64
	if r, ok := resp.(interface{ GetHeader() *pb.ResponseHeader }); ok {
		revision = r.GetHeader().GetRevision()
	}
	record.SetCall(method, err, revision)
	if change := describeChange(req); change != nil {
		record.SetChange(change)
		return
	}
	switch r := req.(type) {
	case *pb.TxnRequest:
		auditTxn(record, r)
	case *pb.MemberAddRequest:
		record.SetChange(&audit.Change{Op: "addMember", PeerURLs: clipAll(r.PeerURLs)})
	case *pb.MemberUpdateRequest:
		record.SetChange(&audit.Change{Op: "updateMember", Name: strconv.FormatUint(r.ID, 16), PeerURLs: clipAll(r.PeerURLs)})
	case *pb.MemberRemoveRequest:
		record.SetChange(&audit.Change{Op: "removeMember", Name: strconv.FormatUint(r.ID, 16)})
	case *pb.MemberPromoteRequest:
		record.SetChange(&audit.Change{Op: "promoteMember", Name: strconv.FormatUint(r.ID, 16)})
	case *pb.LeaseRevokeRequest:
		record.SetChange(&audit.Change{Op: "revokeLease", Name: strconv.FormatInt(r.ID, 16)})
	case keyRange:
		record.SetRange(r.GetKey(), r.GetRangeEnd())
	case interface{ GetKey() []byte }:
		record.SetRange(r.GetKey(), nil)
	case interface{ GetName() []byte }: // of a lock or an election
		record.SetRange(r.GetName(), nil)
	case interface {
		GetLeader() *v3electionpb.LeaderKey
	}:
		record.SetRange(r.GetLeader().GetKey(), nil)
	}
}

// describeChange returns what a request asks of users or roles, without the password. It is nil for other requests.
func describeChange(req any) *audit.Change {
	cmd := commandOf(req)
	if cmd == nil {
		return nil
	}
	change := &audit.Change{Op: string(cmd.Op), Name: access.Clip(cmp.Or(cmd.User, cmd.Role)), NewPassword: newPasswordOf(req) != nil}
	role, keys := []string{access.Clip(cmd.Role)}, []string{access.RangeText(cmd.Permission.Key, cmd.Permission.RangeEnd)}
	switch cmd.Op {
	case v3auth.OpGrantRole:
		change.GrantRoles = role
	case v3auth.OpRevokeRole:
		change.RevokeRoles = role
	case v3auth.OpRevokePermission:
		change.RevokeRead, change.RevokeWrite = keys, keys
	}
	if cmd.Permission.Read {
		change.GrantRead = keys
	}
	if cmd.Permission.Write {
		change.GrantWrite = keys
	}
	return change
}

type keyRange interface {
	GetKey() []byte
	GetRangeEnd() []byte
}

// auditTxn adds the keys of the compares and of both branches.
func auditTxn(record *access.Record, r *pb.TxnRequest) {
	for _, c := range r.GetCompare() {
		record.AddRange(c.GetKey(), c.GetRangeEnd())
	}
	for _, branch := range [][]*pb.RequestOp{r.GetSuccess(), r.GetFailure()} {
		for _, op := range branch {
			switch op := op.GetRequest().(type) {
			case *pb.RequestOp_RequestRange:
				record.AddRange(op.RequestRange.GetKey(), op.RequestRange.GetRangeEnd())
			case *pb.RequestOp_RequestPut:
				record.AddRange(op.RequestPut.GetKey(), nil)
			case *pb.RequestOp_RequestDeleteRange:
				record.AddRange(op.RequestDeleteRange.GetKey(), op.RequestDeleteRange.GetRangeEnd())
			case *pb.RequestOp_RequestTxn:
				auditTxn(record, op.RequestTxn)
			}
		}
	}
}

// maxAuditedURLs is how many peer URLs of a request go into its audit entry.
const maxAuditedURLs = 16

func clipAll(texts []string) (clipped []string) {
	for _, text := range texts[:min(len(texts), maxAuditedURLs)] {
		clipped = append(clipped, access.Clip(text))
	}
	return clipped
}
