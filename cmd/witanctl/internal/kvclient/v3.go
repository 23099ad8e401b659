package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/keyrange"
)

var errMissing = errors.New("there is no v3 key")

// v3 is the Client of the v3 API.
type v3 struct {
	client  *clientv3.Client
	pages   clientv3.KV // takes no response above maxPageBytes
	timeout time.Duration
	warnf   func(format string, args ...any)

	denied sync.Map // the ranges that the user could not read the last time
	leases leases
}

// V3 returns the v3 keys of a cluster, and takes over c. Each request may take timeout. warnf is told
// what a listing leaves out because the user may not read it.
func V3(c *clientv3.Client, timeout time.Duration, warnf func(format string, args ...any)) Client {
	return &v3{client: c, pages: clientv3.NewKVFromKVClient(BoundedKV{clientv3.RetryKVClient(c)}, c), timeout: timeout, warnf: warnf}
}

func (*v3) Layout() treefile.Layout { return treefile.V3 }

func (s *v3) Close() error { return s.client.Close() }

// bounded limits one request. The client would wait for a lost connection for ever.
func (s *v3) bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, s.timeout)
}

func (s *v3) get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	return s.pages.Get(ctx, key, opts...)
}

func (s *v3) ClusterID(ctx context.Context) (string, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	switch r, err := s.client.MemberList(ctx); {
	case err == nil:
		return fmt.Sprintf("%x", r.Header.GetClusterId()), nil
	case IsTemporary(err):
		return "", err
	}
	return "", nil
}

func (s *v3) Get(ctx context.Context, key string) (*treefile.Node, error) {
	return s.lookup(ctx, key, 0)
}

func v3Node(kv *mvccpb.KeyValue) treefile.Node {
	return treefile.Node{Key: string(kv.Key), Value: string(kv.Value), Lease: kv.Lease, Index: uint64(kv.ModRevision)}
}

// only returns the range of one key.
func only(key string) keyrange.Range { return keyrange.Of([]byte(key), nil) }

// rangesOf returns the keys that a root stands for. Those of /app are two ranges, since /app-old lies between them.
func rangesOf(root string) []keyrange.Range {
	below := keyrange.Prefix(treefile.Below(root))
	if below.Start == root {
		return []keyrange.Range{below}
	}
	return []keyrange.Range{only(root), below}
}

// listing is one reading of a root.
type listing struct {
	revision int64 // 0 until the first response, unless one was asked for
	options  WalkOptions
	visit    func(treefile.Node) error
	visited  int
}

func (s *v3) Walk(ctx context.Context, root string, o WalkOptions, visit func(treefile.Node) error) (uint64, error) {
	l := listing{revision: revisionOf(o.At), options: o, visit: visit}
	err := s.list(ctx, root, &l)
	return uint64(l.revision), err
}

func revisionOf(index uint64) int64 { return int64(min(index, math.MaxInt64)) }

// list reads the ranges of a root. A role usually has either a key or a prefix, so one range may be denied:
// the key if those below it can be read, and those below if the key exists.
func (s *v3) list(ctx context.Context, root string, l *listing) error {
	var denied *keyrange.Range
	ranges := rangesOf(root)
	for i, part := range ranges {
		visited := l.visited
		switch err := s.listRange(ctx, part, l); {
		case err == nil:
			s.denied.Delete(part)
		case IsDenied(err) && !l.options.Whole && l.visited == visited && (i < len(ranges)-1 || visited > 0):
			denied = &part
		default:
			return err
		}
	}
	if denied != nil {
		s.warnOfDenied(*denied)
	}
	if l.visited == 0 && root != "" {
		return cli.Failf(cli.ExitServer, "%w at or below %q", errMissing, root)
	}
	return nil
}

// warnOfDenied warns once, however often a root is read.
func (s *v3) warnOfDenied(part keyrange.Range) {
	switch _, known := s.denied.Swap(part, true); {
	case known:
	case part.Single():
		s.warnf("Warning: the user may not read the key %q, so only those that begin with %q are read.", part.Start, part.Start+"/")
	default:
		s.warnf("Warning: the user may not read all keys that begin with %q, so none of them is read.", part.Start)
	}
}

func (s *v3) listRange(ctx context.Context, part keyrange.Range, l *listing) error {
	get := func(r *pb.RangeRequest) (*pb.RangeResponse, error) {
		page, err := s.get(ctx, string(r.Key), clientv3.WithRange(string(r.RangeEnd)), clientv3.WithLimit(r.Limit), clientv3.WithRev(l.revision))
		return (*pb.RangeResponse)(page), err
	}
	for page, err := range Pages(part, get) {
		if errors.Is(err, rpctypes.ErrCompacted) && l.visited > 0 {
			return fmt.Errorf("revision %d was compacted while it was read; try again: %w", l.revision, err)
		} else if err != nil {
			return err
		}
		l.revision = cmp.Or(l.revision, page.Header.Revision)
		if err := s.visitPage(ctx, page.Kvs, l); err != nil {
			return err
		}
	}
	return nil
}

func (s *v3) visitPage(ctx context.Context, kvs []*mvccpb.KeyValue, l *listing) (err error) {
	var ttls map[int64]int64
	if l.options.TTLs {
		if ttls, err = s.timesToLive(ctx, kvs); err != nil {
			return err
		}
	}
	for _, kv := range kvs {
		n := v3Node(kv)
		if n.TTL = ttls[n.Lease]; n.TTL == leaseEnded { // the key must not become permanent, nor bring the lease back
			n.TTL = 1
			if !l.options.MarkContenders || !contender.Is(n.Key, n.TTL, n.Lease) {
				n.Lease = 0
			}
		}
		l.visited++
		if err := l.visit(n); err != nil {
			return err
		}
	}
	return nil
}
