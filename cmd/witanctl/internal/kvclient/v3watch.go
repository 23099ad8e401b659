package kvclient

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// progressInterval is how often a watch is asked whether it has caught up. etcd drops the question until it has.
const progressInterval = 200 * time.Millisecond

var errWatchEnded = errors.New("the watch has ended")

// watch yields the responses of a stream of its own, and at last the error that ends it. The client
// would wait for ever for a lost connection or a member without a leader; here both are errors.
// With askProgress it also yields progress responses.
func (s *v3) watch(ctx context.Context, part keyrange.Range, askProgress bool, opts ...clientv3.OpOption) iter.Seq2[clientv3.WatchResponse, error] {
	return func(yield func(clientv3.WatchResponse, error) bool) {
		ctx, stop := context.WithCancelCause(clientv3.WithRequireLeader(ctx))
		defer stop(nil)
		ctx = cli.OnWatchOutage(ctx, stop)
		watcher := clientv3.NewWatcher(s.client)
		defer watcher.Close()
		go func() { stop(s.awaitOutage(ctx)) }()
		key, end := part.Request()
		responses := watcher.Watch(ctx, string(key), append(opts, clientv3.WithRange(string(end)))...)
		if askProgress {
			go func() {
				for watcher.RequestProgress(ctx) == nil && ctxtime.Sleep(ctx, progressInterval) {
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
	ranges := rangesOf(root)
	first := make(chan error, len(ranges))
	for _, part := range ranges {
		if _, denied := s.denied.Load(part); !denied {
			go func() { first <- s.awaitRange(ctx, part, revisionOf(index)+1) }()
		}
	}
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitRange takes a compaction of the revisions since from for a change.
func (s *v3) awaitRange(ctx context.Context, part keyrange.Range, from int64) error {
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
