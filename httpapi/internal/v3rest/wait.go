package v3rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/v3http"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/v3kv"
)

// waiter serves a request with wait=true.
type waiter struct {
	*request
	stream  grpc.ServerStream
	watcher v3kv.Watcher
	share   budget.Share // for the events that are being sent
	begun   bool         // the response's header is written
}

// wait responds with changes of the key, or of the keys that have the prefix.
func (q *request) wait() error {
	observe.SetMethod(q.w, observe.Watch)
	create := &pb.WatchCreateRequest{StartRevision: q.revision}
	create.Key, create.RangeEnd = q.keys()
	t := &waiter{request: q, share: q.config.Memory.Share()}
	defer t.share.Close()
	var compacted *v3kv.CompactedError
	r := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
	err := callStream(q, pb.Watch_Watch_FullMethodName, r, func(stream grpc.ServerStream, r *pb.WatchRequest) error {
		t.stream = stream
		err := t.follow(stream.Context(), r.GetCreateRequest())
		if errors.Is(err, v3kv.ErrWatchEnded) {
			return rpctypes.ErrGRPCStopped
		}
		compacted, _ = errors.AsType[*v3kv.CompactedError](err)
		return err
	})
	if compacted != nil {
		err = &reply.V3Error{Status: http.StatusGone, Code: int(codes.OutOfRange), Text: fmt.Sprintf(
			"the history is compacted and begins at revision %d; read the keys again, and wait from there", compacted.Revision)}
	}
	switch {
	case err == nil:
		return nil
	case q.eventStream:
		return t.endEventStream(err)
	case t.begun:
		return nil
	}
	return err
}

func (t *waiter) follow(ctx context.Context, r *pb.WatchCreateRequest) (err error) {
	if t.watcher, err = t.services.Watcher(r); err != nil {
		return err
	}
	defer t.watcher.Close()
	if t.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, t.timeout, errTimeout)
		defer cancel()
	}
	if t.eventStream {
		return t.sendEvents(ctx)
	}
	return t.longPoll(ctx)
}

// errTimeout is the cause of a context that the parameter timeout has ended.
var errTimeout = errors.New("the request's timeout is over")

func isOver(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errTimeout) }

// permit returns nil if the caller may still be sent events.
func (t *waiter) permit(events []*mvccpb.Event) error {
	if len(events) == 0 {
		return nil
	}
	return t.stream.SendMsg(events)
}

// hold accounts for events, in place of those before them.
func (t *waiter) hold(ctx context.Context, events []*mvccpb.Event) error {
	const eventBytes = 200 // without the key and the value
	size := 0
	for _, e := range events {
		size += eventBytes + len(e.Kv.Key) + len(e.Kv.Value)
	}
	if t.share.Close(); size <= reply.Chunk {
		return nil
	}
	return t.share.Wait(ctx, size)
}

// longPoll responds with the next events. The status depends on the outcome, so the header is not sent
// in advance.
func (t *waiter) longPoll(ctx context.Context) error {
	events, err := t.watcher.Next(ctx)
	if timedOut := errors.Is(err, context.DeadlineExceeded) && isOver(ctx); err != nil && !timedOut {
		return err
	}
	if err := t.permit(events); err != nil {
		return err
	}
	revision := t.watcher.Position()
	t.watcher.Close() // so that no events queue up during a slow write
	if t.hold(ctx, events) != nil {
		return budget.ErrExhausted
	}
	t.begun = true
	t.setRevision(revision)
	t.setNext(t.nextQuery(revision + 1))
	if len(events) == 0 {
		t.w.WriteHeader(http.StatusNoContent)
		return nil
	}
	b := v3http.NewBuffer(t.w)
	begin(b, revision)
	b.Text(`,"events":[`)
	for i, e := range events {
		if i > 0 {
			b.Text(",")
		}
		encodeEvent(b, e, t.keysOnly)
	}
	b.Text("]}\n")
	b.Finish(t.r, http.StatusOK)
	return nil
}

// sendEvents sends a server-sent event for each changed key. An id is a promise that all events up to
// that revision were sent, so it comes with the last event of a revision, and with each heartbeat.
func (t *waiter) sendEvents(ctx context.Context) error {
	heartbeat := max(cmp.Or(t.heartbeat, defaultHeartbeat), minHeartbeat)
	b := v3http.NewBuffer(t.w)
	defer b.Release()
	t.startEventStream()
	b.Text(httpserver.EventStreamRetry)
	endEvent(b, t.watcher.Position())
	for b.Send() == nil && http.NewResponseController(t.w).Flush() == nil {
		t.share.Close()
		untilHeartbeat, cancel := context.WithTimeout(ctx, heartbeat)
		events, err := t.watcher.Next(untilHeartbeat)
		cancel()
		if err == nil {
			err = t.permit(events)
		}
		if err == nil {
			err = t.hold(ctx, events)
		}
		switch {
		case isOver(ctx):
			return nil
		case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
			b.Text(": heartbeat\n")
			endEvent(b, t.watcher.Position())
		case err != nil:
			return err
		}
		for i, e := range events {
			b.Text("event: " + typeOf(e) + "\ndata: ")
			encodeEvent(b, e, t.keysOnly)
			b.Text("\n")
			if i == len(events)-1 || events[i+1].Kv.ModRevision != e.Kv.ModRevision {
				endEvent(b, e.Kv.ModRevision)
			} else {
				b.Text("\n")
			}
		}
	}
	return context.Canceled // the client is gone
}

func (t *waiter) startEventStream() {
	if !t.begun {
		t.begun = true
		t.w.Header().Set("X-Accel-Buffering", "no")
		httpserver.StartEventStream(t.w)
	}
}

func endEvent(b *v3http.Buffer, id int64) {
	b.Text("id: ")
	b.Int(id)
	b.Text("\n\n")
}

// endEventStream reports err so that a browser's EventSource can act on it, or returns it.
func (t *waiter) endEventStream(err error) error {
	switch e := errorOf(err); {
	case e.Status == http.StatusGone:
		t.startEventStream()
		reply.Body(t.w, append(e.Append([]byte("event: compacted\ndata: ")), "\n\n"...))
	case t.begun: // the client connects again
	case e.Status >= http.StatusInternalServerError:
		httpserver.RetryEventStream(t.w, e.Text)
	default:
		return err
	}
	return nil
}
