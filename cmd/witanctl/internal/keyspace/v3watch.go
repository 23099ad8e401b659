package keyspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// progressInterval is how often a watch is asked whether it has caught up. etcd drops the question until it has.
const progressInterval = 200 * time.Millisecond

var errWatchEnded = errors.New("the watch has ended")

// watch yields the responses of a stream of its own, and at last the error that ends it. The client
// would wait for ever for a lost connection or a member without a leader; here both are errors.
// With askProgress it also yields progress responses.
func (s *v3) watch(ctx context.Context, part span, askProgress bool, opts ...clientv3.OpOption) iter.Seq2[clientv3.WatchResponse, error] {
	return func(yield func(clientv3.WatchResponse, error) bool) {
		ctx, stop := context.WithCancelCause(clientv3.WithRequireLeader(ctx))
		defer stop(nil)
		watcher := clientv3.NewWatcher(s.client)
		defer watcher.Close()
		go func() { stop(s.awaitOutage(ctx)) }()
		responses := watcher.Watch(ctx, part.key, append(opts, clientv3.WithRange(part.end))...)
		if askProgress {
			go func() {
				for watcher.RequestProgress(ctx) == nil && cli.Sleep(ctx, progressInterval) {
					continue
				}
			}()
		}
		for r := range responses {
			if ctx.Err() != nil {
				break
			}
			if err := r.Err(); !yield(r, err) || err != nil {
				return
			}
		}
		yield(clientv3.WatchResponse{}, cmp.Or(context.Cause(ctx), errWatchEnded))
	}
}

// awaitOutage returns when no endpoint can be connected, or ctx ends.
func (s *v3) awaitOutage(ctx context.Context) error {
	conn := s.client.ActiveConnection()
	for state := conn.GetState(); state != connectivity.TransientFailure; state = conn.GetState() {
		if !conn.WaitForStateChange(ctx, state) {
			return nil
		}
	}
	return cli.Failf(cli.ExitServer, "there is no connection to %s", strings.Join(s.client.Endpoints(), ", "))
}

func (s *v3) AwaitChange(ctx context.Context, root string, index uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	spans := spansOf(root)
	first := make(chan error, len(spans))
	for _, part := range spans {
		if _, denied := s.denied.Load(part); !denied {
			go func() { first <- s.awaitSpan(ctx, part, revisionOf(index)+1) }()
		}
	}
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitSpan takes a compaction of the revisions since from for a change.
func (s *v3) awaitSpan(ctx context.Context, part span, from int64) error {
	for r, err := range s.watch(ctx, part, false, clientv3.WithRev(from)) {
		if len(r.Events) > 0 || r.CompactRevision != 0 {
			break
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// History reads each version at the revision before the next one, so that it holds only one at a time.
// Only a watch tells when a missing key was deleted.
func (s *v3) History(ctx context.Context, key string) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		err := s.history(ctx, key, func(n treefile.Node, action string, number int64) bool {
			return yield(Version{
				Index: n.Index, Action: action, Value: n.Value, Number: number, Lease: n.Lease,
				JSON: flatJSON{DumpNode: n.Dump(), Action: action, ModRevision: n.Index, Version: number},
			}, nil)
		})
		if err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
			yield(Version{}, err)
		}
	}
}

func (s *v3) history(ctx context.Context, key string, visit func(n treefile.Node, action string, number int64) bool) error {
	var deletions []int64 // nil until they are needed
	for at := int64(0); ; {
		r, err := s.get(ctx, key, clientv3.WithRev(at))
		if err != nil {
			return err
		}
		if len(r.Kvs) > 0 {
			if at = r.Kvs[0].ModRevision - 1; !visit(flatNode(r.Kvs[0]), "put", r.Kvs[0].Version) || at < 1 {
				return nil
			}
			continue
		}
		if at = cmp.Or(at, r.Header.Revision); deletions == nil {
			if deletions, err = s.deletions(ctx, key, at); err != nil {
				return err
			}
		}
		earlier, _ := slices.BinarySearch(deletions, at+1)
		if earlier == 0 || !visit(treefile.Node{Key: key, Index: uint64(deletions[earlier-1])}, "delete", 0) {
			return nil
		}
		at = deletions[earlier-1] - 1
	}
}

// deletions returns the revisions, from the last compaction to at least until, that have deleted key.
func (s *v3) deletions(ctx context.Context, key string, until int64) ([]int64, error) {
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	found := []int64{}
	for from := int64(1); from <= until; {
		for r, err := range s.watch(ctx, span{key: key}, true, clientv3.WithRev(from), clientv3.WithFilterPut()) {
			if r.CompactRevision != 0 {
				from = r.CompactRevision
				break
			}
			if err != nil {
				return nil, fmt.Errorf("cannot read the earlier deletions: %w", err)
			}
			for _, e := range r.Events {
				found = append(found, e.Kv.ModRevision)
			}
			if r.IsProgressNotify() && r.Header.Revision >= until {
				return found, nil
			}
		}
	}
	return found, nil
}
