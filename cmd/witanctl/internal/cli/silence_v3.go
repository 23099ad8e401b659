package cli

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/hedge"
)

// A watch is silent if nothing changes, but also if its member is cut off, frozen or lagging. The interceptor in this
// file tells these apart for all v3 watches, including those inside clientv3's locks and elections. It fails a bad
// stream with Unavailable, and clientv3 then resumes the watch on a new stream, which goes to the next member.
//
//   - Cut off: every stream requires a leader, so the member ends it.
//   - Frozen: a proxy of HTTP/2 answers gRPC's pings itself, so a stream that is silent for probeAfter is asked for
//     its progress. clientv3 resumes from the response, so a compaction does not end a quiet watch either.
//   - Lagging: the progress is compared with the revision of a quorum read.
//
// Two healthy streams look frozen. A watch that starts in the future gets no progress, and loses nothing by
// starting again. A large response on a slow link is invisible until it is complete. The next stream then fails while
// it replays the history, and each such failure doubles the patience until events come.
const (
	probeAfter    = 10 * time.Second
	probePatience = 5 * time.Second // for the response to a probe
	catchUpTime   = 3 * time.Second // for a member to reach the revision of a quorum read

	// leaderPatience is how long a caller that itself requires a leader waits for a member that has one.
	leaderPatience = 10 * time.Second
)

// ErrSilentWatch ends a watch of the v3 API whose member gives no sign of life.
var ErrSilentWatch = status.Error(codes.Unavailable, "the watch has fallen silent")

var (
	// errLeaderless replaces etcd's own error, after which clientv3 would not resume.
	errLeaderless = status.Error(codes.Unavailable, "the member has no leader")
	errLagging    = status.Error(codes.Unavailable, "the member lags behind the cluster")
	errReplaced   = status.Error(codes.FailedPrecondition, "the cluster was replaced by one with lower revisions; read the keys again")
)

// probeMark is the CancelReason of the response to a probe. clientv3 passes that field on, and otherwise ignores it.
const probeMark = "probe"

// IsProbeResponse reports whether r is a progress notification that the user has not asked for.
func IsProbeResponse(r *clientv3.WatchResponse) bool {
	return r.IsProgressNotify() && r.CancelReason == probeMark
}

type watchObserverKey struct{}

// OnWatchOutage returns a context whose watch calls report once its streams have only failed for probeAfter. A proxy
// without members keeps its connection and rejects each stream, and clientv3 tries again for ever, in silence.
func OnWatchOutage(ctx context.Context, report func(error)) context.Context {
	var since atomic.Pointer[time.Time]
	return context.WithValue(ctx, watchObserverKey{}, func(err error) {
		switch first := since.Load(); {
		case err == nil:
			since.Store(nil)
		case first == nil:
			since.Store(new(time.Now()))
		case time.Since(*first) >= probeAfter:
			report(err)
		}
	})
}

// watchHistory is what the successive watch streams of one client have learned.
type watchHistory struct {
	warnf     func(format string, args ...any)
	doublings atomic.Int32
	revision  atomic.Int64 // the highest in any response

	mu           sync.Mutex
	failingSince time.Time // zero after a response
	warning      *time.Timer
}

// note records the result of a receive, and returns for how long there have been only failures. It warns if they last.
func (h *watchHistory) note(ctx context.Context, err error) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if status.Code(err) != codes.Unavailable {
		if !h.failingSince.IsZero() {
			h.failingSince = time.Time{}
			h.warning.Stop()
		}
		return 0
	}
	if h.failingSince.IsZero() {
		h.failingSince = time.Now()
		// A timer, because without any connection the next stream does not fail, but waits.
		h.warning = time.AfterFunc(probePatience, func() {
			if ctx.Err() == nil {
				h.warnf("Reconnecting: %s", status.Convert(err).Message())
			}
		})
	}
	return time.Since(h.failingSince)
}

// ProbeWatches returns the interceptor for the streams of one client. It calls warnf once for each outage.
func ProbeWatches(warnf func(format string, args ...any)) grpc.StreamClientInterceptor {
	history := &watchHistory{warnf: warnf}
	return func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (_ grpc.ClientStream, err error) {
		if method != pb.Watch_Watch_FullMethodName {
			return open(ctx, desc, conn, method, opts...)
		}
		w := &probedWatch{caller: ctx, kv: pb.NewKVClient(conn), history: history}
		w.ctx, w.cancel = context.WithCancelCause(clientv3.WithRequireLeader(ctx))
		if w.ClientStream, err = open(w.ctx, desc, conn, method, opts...); err != nil {
			w.cancel(nil)
			return nil, err
		}
		return w, nil
	}
}

// probedWatch is a stream of watches.
type probedWatch struct {
	grpc.ClientStream
	caller  context.Context // outlives the stream
	ctx     context.Context
	cancel  context.CancelCauseFunc
	kv      pb.KVClient
	history *watchHistory

	sending   sync.Mutex
	probing   atomic.Bool // the last request for progress was a probe
	latest    atomic.Pointer[pb.WatchCreateRequest]
	expected  atomic.Int64 // the revision that the response to the next probe must have reached, or 0
	replaying bool         // the last response has created a watch in the past
}

// SendMsg implements grpc.ClientStream.
func (w *probedWatch) SendMsg(m any) error {
	w.sending.Lock()
	defer w.sending.Unlock()
	switch r, _ := m.(*pb.WatchRequest); {
	case r.GetProgressRequest() != nil:
		w.probing.Store(false)
	case r.GetCreateRequest() != nil:
		w.latest.Store(r.GetCreateRequest())
	}
	return w.ClientStream.SendMsg(m)
}

func (w *probedWatch) probe() {
	w.sending.Lock()
	defer w.sending.Unlock()
	w.probing.Store(true)
	request := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
	_ = w.ClientStream.SendMsg(&pb.WatchRequest{RequestUnion: request}) // RecvMsg has the cause
}

// RecvMsg implements grpc.ClientStream.
func (w *probedWatch) RecvMsg(m any) error {
	r := m.(*pb.WatchResponse)
	for {
		err := w.receive(r)
		if observe, ok := w.ctx.Value(watchObserverKey{}).(func(error)); ok {
			observe(err)
		}
		outage := w.history.note(w.caller, err)
		if errors.Is(err, rpctypes.ErrGRPCNoLeader) && (outage < leaderPatience || !requiresLeader(w.caller)) {
			return errLeaderless
		}
		if err != nil || w.inspect(r) {
			return err
		}
		r.Reset()
	}
}

func requiresLeader(ctx context.Context) bool {
	md, _ := metadata.FromOutgoingContext(ctx)
	return md[rpctypes.MetadataRequireLeaderKey] != nil
}

// inspect starts the checks that a response calls for, and reports whether to pass it on.
func (w *probedWatch) inspect(r *pb.WatchResponse) bool {
	start := w.latest.Load().GetStartRevision()
	revision := r.Header.GetRevision()
	w.replaying = r.Created && 0 < start && start <= revision
	if len(r.Events) > 0 {
		w.history.doublings.Store(0)
	}
	highest := w.history.revision.Load()
	w.history.revision.CompareAndSwap(highest, max(highest, revision))
	// A user may ask for a future revision, so only one that the cluster has shown proves anything.
	if reached := min(highest, start-1); r.Created && revision < reached {
		go w.checkReplaced(reached)
	}
	if isProgress := r.WatchId == -1 && !r.Created && !r.Canceled; !isProgress || !w.probing.Load() {
		return true
	}
	switch expected := w.expected.Swap(0); {
	case expected == 0:
		go w.checkLag(revision)
	case revision < expected:
		w.cancel(errLagging)
	}
	r.CancelReason = probeMark
	return revision >= start-1 // older etcd also reports progress before the start, which would move the watch back
}

// checkReplaced ends the watch for good if the whole cluster is behind a revision that it once reached.
func (w *probedWatch) checkReplaced(reached int64) {
	if current, ok := w.clusterRevision(); ok && current < reached {
		// clientv3's observer of an election discards the error.
		w.history.warnf("The cluster was replaced: its revision has gone back from %d to %d.", reached, current)
		w.cancel(errReplaced)
	}
}

// checkLag probes again if the cluster is ahead of the member's progress.
func (w *probedWatch) checkLag(progress int64) {
	if current, ok := w.clusterRevision(); ok && current > progress && ctxtime.Sleep(w.ctx, catchUpTime) {
		w.expected.Store(current)
		w.probe()
	}
}

// clusterRevision makes a quorum read of the watch's first key, which the user is allowed to read.
func (w *probedWatch) clusterRevision() (revision int64, ok bool) {
	request := &pb.RangeRequest{Key: w.latest.Load().GetKey(), CountOnly: true}
	if len(request.Key) == 0 {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(w.ctx, probeAfter)
	defer cancel()
	r, err := hedge.Do(ctx, func(ctx context.Context, _ func()) (*pb.RangeResponse, error) { return w.kv.Range(ctx, request) }, nil)
	return r.GetHeader().GetRevision(), err == nil
}

func (w *probedWatch) receive(r *pb.WatchResponse) error {
	waiting, stop := context.WithCancel(w.ctx)
	defer stop()
	// The second wait begins with the probe, so that a pause of this process is no failure.
	defer time.AfterFunc(probeAfter, func() {
		go w.probe()
		if ctxtime.Sleep(waiting, probePatience<<w.history.doublings.Load()) {
			w.cancel(ErrSilentWatch)
		}
	}).Stop()
	err := w.ClientStream.RecvMsg(r)
	if err == nil || w.caller.Err() != nil {
		return err
	}
	w.cancel(err) // unless a check has given its own cause
	err = context.Cause(w.ctx)
	if w.replaying && errors.Is(err, ErrSilentWatch) {
		w.history.doublings.Add(1)
	}
	return err
}
