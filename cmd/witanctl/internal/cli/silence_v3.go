package cli

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A proxy of HTTP/2 answers gRPC's pings itself, so they do not find a frozen member behind it. Therefore a watch
// that is silent for probeAfter is asked for its progress, and fails if it stays silent for as long again. clientv3
// then resumes it on a new stream, which the proxy gives to a healthy member.
//
// Two healthy streams fail in this way too. A watch that starts in the future gets no progress, and loses nothing by
// starting again. A large response on a slow link is invisible until it is complete. The next stream then fails while
// it replays the history, and each such failure doubles the patience until events come.
const probeAfter = 10 * time.Second

// ErrSilentWatch ends a watch of the v3 API whose member gives no sign of life.
var ErrSilentWatch = status.Error(codes.Unavailable, "the watch has fallen silent")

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

// probeWatches returns the interceptor for the streams of one client.
func probeWatches() grpc.StreamClientInterceptor {
	doublings := new(atomic.Int32)
	return func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
		if method != pb.Watch_Watch_FullMethodName {
			return open(ctx, desc, conn, method, opts...)
		}
		ctx, cancel := context.WithCancelCause(ctx)
		stream, err := open(ctx, desc, conn, method, opts...)
		if err != nil {
			cancel(nil)
			return nil, err
		}
		return &probedWatch{ClientStream: stream, ctx: ctx, cancel: cancel, doublings: doublings}, nil
	}
}

// probedWatch is a stream of watches. Its user never sees the responses to the probes.
type probedWatch struct {
	grpc.ClientStream
	ctx       context.Context
	cancel    context.CancelCauseFunc
	doublings *atomic.Int32

	sending   sync.Mutex
	probing   atomic.Bool  // the last request for progress was a probe
	start     atomic.Int64 // the first revision of the latest watch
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
		w.start.Store(r.GetCreateRequest().StartRevision)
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
		if err != nil {
			return err
		}
		start := w.start.Load()
		w.replaying = r.Created && 0 < start && start <= r.Header.GetRevision()
		if len(r.Events) > 0 {
			w.doublings.Store(0)
		}
		if isProgress := r.WatchId == -1 && !r.Created && !r.Canceled; !isProgress || !w.probing.Load() {
			return nil
		}
		r.Reset()
	}
}

func (w *probedWatch) receive(r *pb.WatchResponse) error {
	waiting, stop := context.WithCancel(w.ctx)
	defer stop()
	// The second wait begins with the probe, so that a pause of this process is no failure.
	defer time.AfterFunc(probeAfter, func() {
		go w.probe()
		if Sleep(waiting, probeAfter<<w.doublings.Load()) {
			w.cancel(ErrSilentWatch)
		}
	}).Stop()
	err := w.ClientStream.RecvMsg(r)
	if err == nil {
		return nil
	}
	if w.cancel(nil); !errors.Is(context.Cause(w.ctx), ErrSilentWatch) {
		return err
	}
	if w.replaying {
		w.doublings.Add(1)
	}
	return ErrSilentWatch
}
