package kvclient

import (
	"context"
	"iter"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/keyrange"
)

// A range is limited by its keys and not by its bytes. So the size of a page follows from the one before.
const (
	firstPageKeys = 100
	maxPageKeys   = 10_000 // etcd counts the rest of the range for each page, so they must be few
	pageBytes     = 4 << 20
	// maxPageBytes is where a page is dropped unread, and asked for again with fewer keys.
	maxPageBytes = 4 * pageBytes
)

// BoundedKV takes no page of several keys that is above maxPageBytes.
type BoundedKV struct{ pb.KVClient }

// Range fails with ResourceExhausted for such a page.
func (b BoundedKV) Range(ctx context.Context, r *pb.RangeRequest, opts ...grpc.CallOption) (*pb.RangeResponse, error) {
	if r.Limit > 1 {
		opts = append(slices.Clip(opts), grpc.MaxCallRecvMsgSize(maxPageBytes))
	}
	return b.KVClient.Range(ctx, r, opts...)
}

// Pages yields the keys of a range in order, a page at a time. An error ends it. get chooses the revision, and
// sends the request through a BoundedKV.
func Pages(keys keyrange.Range, get func(*pb.RangeRequest) (*pb.RangeResponse, error)) iter.Seq2[*pb.RangeResponse, error] {
	return func(yield func(*pb.RangeResponse, error) bool) {
		rest, limit := keys, firstPageKeys
		for {
			r := &pb.RangeRequest{}
			if r.Key, r.RangeEnd = rest.Request(); !rest.Single() {
				r.Limit = int64(limit)
			}
			page, err := get(r)
			if cli.V3Code(err) == codes.ResourceExhausted && r.Limit > 1 {
				limit = max(limit/8, 1)
				continue
			}
			if !yield(page, err) || err != nil || !page.More || len(page.Kvs) == 0 {
				return
			}
			size := 0
			for _, kv := range page.Kvs {
				size += len(kv.Key) + len(kv.Value)
			}
			rest.Start = keyrange.Of(page.Kvs[len(page.Kvs)-1].Key, nil).End
			limit = max(min(len(page.Kvs)*(pageBytes>>10)/(size>>10+1), 4*limit, maxPageKeys), 1)
		}
	}
}
