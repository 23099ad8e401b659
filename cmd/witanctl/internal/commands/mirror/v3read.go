package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/keyrange"
)

// scan yields the keys with an absolute prefix in order, as they were at a revision. With 0, each page shows the present.
func (s *v3side) scan(ctx context.Context, prefix string, revision uint64) iter.Seq2[*mvccpb.KeyValue, error] {
	get := func(r *pb.RangeRequest) (*pb.RangeResponse, error) {
		r.Revision = int64(revision)
		return call(ctx, s, kvclient.BoundedKV{KVClient: s.kv}.Range, r, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	}
	return func(yield func(*mvccpb.KeyValue, error) bool) {
		for page, err := range kvclient.Pages(keyrange.Prefix(prefix), get) {
			if err != nil {
				yield(nil, err)
				return
			}
			for _, kv := range page.Kvs {
				if !yield(kv, nil) {
					return
				}
			}
		}
	}
}

// watch reports the changes from a revision on until it fails. A fragment may end within a revision. A
// response without events says that there are none up to the revision in its header.
func (s *v3side) watch(ctx context.Context, from uint64, prevKV bool, report func(*pb.WatchResponse) error) error {
	for reported := false; ; {
		err := s.watchOnce(ctx, from, prevKV, func(r *pb.WatchResponse) error {
			reported = true
			return report(r)
		})
		// Until its first write, etcd ignores the probes of such a watch. That is no failure to warn of.
		if reported || !errors.Is(err, cli.ErrSilentWatch) {
			return err
		}
	}
}

func (s *v3side) watchOnce(ctx context.Context, from uint64, prevKV bool, report func(*pb.WatchResponse) error) error {
	// A member that is cut off from its leader would look like a source without changes.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	stream, err := pb.NewWatchClient(s.client.ActiveConnection()).Watch(ctx, failFast, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return s.streamError(err)
	}
	key, end := keyrange.PrefixRequest([]byte(s.prefix))
	create := &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: int64(from), PrevKv: prevKV, Fragment: true, ProgressNotify: true}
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
