package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// callAttempts is how often a request is made at once, so that it outlasts the loss of a member or a leader.
const callAttempts = 3

// failFast makes a call fail while there is no connection, so that an outage is reported.
var failFast = grpc.WaitForReady(false)

// v3side is the v3 API of the source or the destination. It uses gRPC's own clients: those of
// clientv3 hide an outage, after which a copy must check both sides before it goes on.
type v3side struct {
	role
	prefix    string // any bytes; "" for all keys
	clusterID uint64

	client *clientv3.Client
	kv     pb.KVClient
	lease  pb.LeaseClient

	// tooManyOps is the least number of operations that a transaction is known to be rejected for; 0 if none.
	tooManyOps atomic.Int64
}

// connect logs in, and finds out which cluster this is. The caller calls close if it succeeds.
func (s *v3side) connect(ctx context.Context, app *cli.App, c cli.Connection) error {
	if err := s.dial(ctx, app, c); err != nil {
		return err
	}
	err := s.identify(ctx)
	if err != nil {
		s.close()
	}
	return err
}

func (s *v3side) dial(ctx context.Context, app *cli.App, c cli.Connection) (err error) {
	if s.client, err = c.DialV3(ctx, app); err != nil {
		return s.wrap(err)
	}
	s.kv, s.lease = pb.NewKVClient(s.client.ActiveConnection()), pb.NewLeaseClient(s.client.ActiveConnection())
	return nil
}

// identify notes the cluster's id.
func (s *v3side) identify(ctx context.Context) error {
	header, err := s.header(ctx)
	s.clusterID = header.GetClusterId()
	return err
}

// call makes a request with a time limit. Its errors are those of rpctypes, with the name of the side.
// All requests of a copy may be made twice.
func call[Request, Response any](ctx context.Context, s *v3side, method func(context.Context, Request, ...grpc.CallOption) (Response, error),
	request Request, options ...grpc.CallOption) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		response, err := method(ctx, request, append(options, failFast)...)
		if cli.V3Code(err) != codes.Unavailable || attempt == callAttempts || !ctxtime.Sleep(ctx, tick) {
			return response, s.wrap(rpctypes.Error(err))
		}
	}
}

// isTemporary reports whether a request to either API may succeed later.
func isTemporary(err error) bool {
	// etcd has no code of its own for some failures of a leader that is changing.
	passing := []codes.Code{codes.Canceled, codes.Internal, codes.Unknown, codes.Unauthenticated}
	return kvclient.IsTemporary(err) || slices.Contains(passing, cli.V3Code(err)) ||
		cli.V3Code(err) == codes.ResourceExhausted && !kvclient.IsTooLarge(err)
}

func (s *v3side) close() { s.client.Close() }

func (s *v3side) absolute(key string) string { return s.prefix + key }

func (s *v3side) header(ctx context.Context) (*pb.ResponseHeader, error) {
	key := keyrange.KeyOrLowest([]byte(s.prefix)) // one that the user may read
	r, err := call(ctx, s, s.kv.Range, &pb.RangeRequest{Key: key, CountOnly: true})
	return r.GetHeader(), err
}

// oldest returns the lowest revision up to newest that can still be read.
func (s *v3side) oldest(ctx context.Context, newest uint64) (uint64, error) {
	key := keyrange.KeyOrLowest([]byte(s.prefix))
	for compacted := uint64(0); compacted+1 < newest; {
		middle := compacted + (newest-compacted)/2
		switch _, err := call(ctx, s, s.kv.Range, &pb.RangeRequest{Key: key, CountOnly: true, Revision: int64(middle)}); {
		case err == nil:
			newest = middle
		case isGap(err):
			compacted = middle
		default:
			return 0, err
		}
	}
	return newest, nil
}

// index also notices an address that has been moved to another cluster, such as the other side.
func (s *v3side) index(ctx context.Context) (uint64, error) {
	header, err := s.header(ctx)
	if err == nil && header.GetClusterId() != s.clusterID {
		err = s.wrap(fmt.Errorf("its endpoints led to cluster %x, and now lead to %x", s.clusterID, header.GetClusterId()))
	}
	return uint64(header.GetRevision()), err
}

func (s *v3side) identity() string { return fmt.Sprintf("v3 %x %+q", s.clusterID, s.prefix) }

// get takes an absolute key, and returns nil if it is missing.
func (s *v3side) get(ctx context.Context, key string) (*mvccpb.KeyValue, error) {
	r, err := call(ctx, s, s.kv.Range, &pb.RangeRequest{Key: []byte(key)})
	if len(r.GetKvs()) == 0 {
		return nil, err
	}
	return r.Kvs[0], nil
}

func (s *v3side) readKey(ctx context.Context, key string) ([]byte, error) {
	kv, err := s.get(ctx, key)
	if kv == nil && err == nil {
		return nil, fs.ErrNotExist
	}
	return kv.GetValue(), err
}

func (s *v3side) writeKey(ctx context.Context, key string, value []byte) error {
	return s.transact(ctx, operations{put(key, value, 0)})
}

// isSameCluster reports whether two sides are one cluster. Clusters that were bootstrapped with the same
// flags have the same id, so then it looks whether a lease of one shows in the other.
func (s *v3side) isSameCluster(ctx context.Context, other *v3side) (bool, error) {
	if s.clusterID != other.clusterID {
		return false, nil
	}
	id, err := s.grant(ctx, 0, standInTTL)
	if err != nil {
		return false, err
	}
	if _, err := other.index(ctx); err != nil { // etcd 3.4 looks leases up without waiting for its log
		return false, err
	}
	seen, err := other.timeToLive(ctx, id, false)
	return seen.GetGrantedTTL() > 0, errors.Join(err, s.revoke(ctx, id))
}
