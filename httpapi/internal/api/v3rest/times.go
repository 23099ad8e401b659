package v3rest

import (
	"context"
	"net/http"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// resolveTime sets q.revision from atTime. It is a call of Range, so that only a caller who may read the keys starts a search.
func (q *request) resolveTime() error {
	r := &pb.RangeRequest{Limit: 1} // see read
	r.Key, r.RangeEnd = q.keys()
	_, err := call(q.ctx, q.Server, pb.KV_Range_FullMethodName, func(ctx context.Context, _ *pb.RangeRequest) (*pb.RangeResponse, error) {
		revision, at, err := q.services.RevisionAt(ctx, q.atTime)
		if err != nil {
			return nil, err
		}
		q.revision = revision
		q.w.Header().Set(timefmt.Header, timefmt.Format(at, time.UTC))
		return &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: revision}}, nil
	}, r)
	if status.Code(err) == codes.OutOfRange {
		gone := v3http.ErrorOf(err)
		gone.Status = http.StatusGone
		return gone
	}
	return err
}
