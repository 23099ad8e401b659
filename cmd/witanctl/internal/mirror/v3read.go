package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A range is limited by its keys only, so a page grows or shrinks with the bytes of the one before.
// One that still has more than maxPageBytes is refused unread, and asked for again with fewer keys.
const (
	firstPageKeys = 16
	maxPageKeys   = 2048
	pageBytes     = 4 << 20
	maxPageBytes  = 64 << 20
)

// cursor reads the keys with a prefix in order, and holds one page of them.
type cursor struct {
	side *v3side
	next *pb.RangeRequest // nil after the last page
	page []*mvccpb.KeyValue
}

// scan starts a cursor at a revision. With 0, each page shows the present.
func (s *v3side) scan(prefix string, revision uint64) *cursor {
	key, end := span(prefix)
	return &cursor{side: s, next: &pb.RangeRequest{Key: key, RangeEnd: end, Revision: int64(revision), Limit: firstPageKeys}}
}

// pop returns the next key, or nil after the last.
func (c *cursor) pop(ctx context.Context) (*mvccpb.KeyValue, error) {
	for len(c.page) == 0 {
		if c.next == nil {
			return nil, nil
		}
		if err := c.fetch(ctx); err != nil {
			return nil, err
		}
	}
	kv := c.page[0]
	c.page = c.page[1:]
	return kv, nil
}

// each visits the keys that are left.
func (c *cursor) each(ctx context.Context, visit func(*mvccpb.KeyValue) error) error {
	for {
		kv, err := c.pop(ctx)
		if kv == nil {
			return err
		}
		if err := visit(kv); err != nil {
			return err
		}
	}
}

func (c *cursor) fetch(ctx context.Context) error {
	limit := maxPageBytes
	if c.next.Limit == 1 {
		limit = math.MaxInt32
	}
	r, err := call(ctx, c.side, c.side.kv.Range, c.next, grpc.MaxCallRecvMsgSize(limit))
	if isTooLarge(err) && c.next.Limit > 1 {
		c.next.Limit = max(c.next.Limit/firstPageKeys, 1)
		return nil
	}
	if err != nil {
		return err
	}
	if c.page = r.Kvs; !r.More || len(r.Kvs) == 0 {
		c.next = nil
		return nil
	}
	size := 0
	for _, kv := range r.Kvs {
		size += len(kv.Key) + len(kv.Value)
	}
	c.next.Key = slices.Concat(r.Kvs[len(r.Kvs)-1].Key, []byte{0})
	c.next.Limit = max(min(c.next.Limit*pageBytes/int64(size), 4*c.next.Limit, maxPageKeys), 1)
	return nil
}

// watch reports the changes from a revision on until it fails. A fragment may end within a revision. A
// response without events says that there are none up to the revision in its header.
func (s *v3side) watch(ctx context.Context, from uint64, report func(*pb.WatchResponse) error) error {
	// A member that is cut off from its leader would look like a source without changes.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	stream, err := pb.NewWatchClient(s.client.ActiveConnection()).Watch(ctx, failFast, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return s.streamError(err)
	}
	key, end := span(s.prefix)
	create := &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: int64(from), Fragment: true, ProgressNotify: true}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv has the cause
	for {
		switch r, err := stream.Recv(); {
		case err != nil:
			return s.streamError(err)
		case r.CompactRevision != 0:
			return s.wrap(rpctypes.ErrCompacted)
		case r.Canceled:
			return s.wrap(cancelError(r.CancelReason))
		case !r.Created:
			if err := report(r); err != nil {
				return err
			}
		}
	}
}

func (s *v3side) streamError(err error) error {
	if errors.Is(err, io.EOF) {
		err = status.Error(codes.Unavailable, "the stream has ended")
	}
	return s.wrap(rpctypes.Error(err))
}

// cancelError returns the error for a watch that the server has ended. Only a lack of permission lasts.
func cancelError(reason string) error {
	if strings.HasSuffix(reason, rpctypes.ErrPermissionDenied.Error()) {
		return fmt.Errorf("watch: %w", rpctypes.ErrPermissionDenied)
	}
	return status.Errorf(codes.Unavailable, "the watch was canceled: %s", reason)
}
