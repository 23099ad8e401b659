package v3rest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/store/v3kv"
)

// waiter serves a request with wait=true.
type waiter struct {
	*request
	stream  grpc.ServerStream
	watcher v3kv.Watcher
	share   budget.Share       // for the events of a long poll
	begun   bool               // the response's header is written
	out     *httpserver.Stream // for server-sent events, once they have begun

	// What next has found: events, or else the reader of a large revision, or neither.
	events []*mvccpb.Event
	large  v3kv.Reader
}

// wait responds with changes of the key, or of the keys that have the prefix.
func (q *request) wait() error {
	observe.SetMethod(q.w, observe.Watch)
	create := &pb.WatchCreateRequest{StartRevision: q.revision}
	create.Key, create.RangeEnd = q.keys()
	t := &waiter{request: q, share: q.config.Memory.Share()}
	defer t.close()
	var compacted *v3kv.CompactedError
	r := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
	err := callStream(q, pb.Watch_Watch_FullMethodName, r, func(stream grpc.ServerStream, r *pb.WatchRequest) error {
		t.stream = stream
		err := t.followWhileFresh(stream.Context(), r.GetCreateRequest())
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
		panic(http.ErrAbortHandler) // so that the client cannot take some events for all
	case q.revision == 0 && t.watcher != nil:
		e := ErrorOf(err)
		e.RetryAfter = 0 // or a gateway would begin the wait anew, and skip the changes in between
		e.Write(q.w)
		return nil
	}
	return err
}

func (t *waiter) follow(ctx context.Context, r *pb.WatchCreateRequest) (err error) {
	if t.watcher, err = t.services.Watcher(r); err != nil {
		return err
	}
	defer t.watcher.Close()
	t.watcher.AcceptLargeRevisions()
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

// next waits for events, and checks that the caller may still be sent them.
func (t *waiter) next(ctx context.Context) (err error) {
	t.release()
	t.events, err = t.watcher.Next(ctx)
	if large, ok := errors.AsType[*v3kv.RevisionError](err); ok {
		t.large, err = t.services.OpenRevision(t.stream.Context(), large) // a timeout must not cut the revision short
	}
	if err != nil {
		return err
	}
	return t.stream.SendMsg(t.events)
}

// release frees what next has found.
func (t *waiter) release() {
	if t.large != nil {
		t.large.Close()
	}
	t.events, t.large = nil, nil
	t.share.Close()
}

// close ends the request.
func (t *waiter) close() {
	t.release()
	if t.out != nil {
		t.out.Close()
	}
}

// eachEvent passes the events that next has found to encode, which writes to b.
func (t *waiter) eachEvent(b *v3http.Buffer, encode func(*mvccpb.Event)) error {
	for _, e := range t.events {
		encode(e)
	}
	for t.large != nil {
		part, err := t.large.Next(math.MaxInt)
		if err != nil || len(part) == 0 {
			return err
		}
		for _, e := range part {
			encode(e)
		}
		if b.Send() != nil {
			return context.Canceled // the client is gone
		}
	}
	return nil
}

// size returns about the memory of t.events.
func (t *waiter) size() (bytes int) {
	const eventBytes = 200 // without the key and the value
	for _, e := range t.events {
		bytes += eventBytes + len(e.Kv.Key) + len(e.Kv.Value)
	}
	return bytes
}

// longPoll responds with the next events. The status depends on the outcome, so the header is not sent
// in advance.
func (t *waiter) longPoll(ctx context.Context) error {
	err := t.next(ctx)
	if timedOut := errors.Is(err, context.DeadlineExceeded) && isOver(ctx); err != nil && !timedOut {
		return err
	}
	revision := t.watcher.Position()
	t.watcher.Close() // so that no events queue up during a slow write
	if size := t.size(); size > reply.Chunk && t.share.Wait(ctx, size) != nil {
		return budget.ErrExhausted
	}
	t.begun = true
	t.setRevision(revision)
	t.setNext(t.nextQuery(revision + 1))
	if len(t.events) == 0 && t.large == nil {
		t.w.WriteHeader(http.StatusNoContent)
		return nil
	}
	b := v3http.NewBuffer(t.w)
	begin(b, revision)
	b.Text(`,"events":[`)
	separator := ""
	err = t.eachEvent(b, func(e *mvccpb.Event) {
		b.Text(separator)
		encodeEvent(b, e, t.keysOnly)
		separator = ","
	})
	if err != nil {
		return err
	}
	b.Text("]}\n")
	b.Finish(t.r, http.StatusOK)
	return nil
}

// sendEvents sends a server-sent event for each changed key. An id is a promise that all events up to
// that revision were sent, so it comes with the last event of a revision, and with each heartbeat.
func (t *waiter) sendEvents(ctx context.Context) error {
	heartbeat := max(cmp.Or(t.heartbeat, httpserver.Heartbeat), minHeartbeat)
	t.startEventStream()
	t.out.Begin(strconv.FormatInt(t.watcher.Position(), 10))
	for t.out.Flush() {
		untilHeartbeat, cancel := context.WithTimeout(ctx, heartbeat)
		err := t.next(untilHeartbeat)
		cancel()
		if err == nil {
			err = t.out.Reserve(ctx, t.size())
		}
		switch {
		case isOver(ctx):
			return nil
		case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
			t.out.Heartbeat(strconv.FormatInt(t.watcher.Position(), 10))
		case err != nil:
			return err
		}
		if err := t.encodeServerSent(); err != nil {
			return err
		}
	}
	return context.Canceled // the client is gone
}

// encodeServerSent writes the events that next has found. An event is ended only when the following event shows
// whether it needs an id.
func (t *waiter) encodeServerSent() error {
	b := v3http.NewBufferTo(t.out)
	defer b.Release() // or each idle stream would keep a buffer as large as its largest event
	var open int64    // the revision of the event that is not ended yet
	err := t.eachEvent(b, func(e *mvccpb.Event) {
		if open == e.Kv.ModRevision {
			b.Text("\n")
		} else if open != 0 {
			endEvent(b, open)
		}
		b.Text("event: " + typeOf(e) + "\ndata: ")
		encodeEvent(b, e, t.keysOnly)
		b.Text("\n")
		open = e.Kv.ModRevision
	})
	if err != nil || open == 0 {
		return err
	}
	endEvent(b, open)
	_ = b.Send() // the stream keeps the error
	return nil
}

func (t *waiter) startEventStream() {
	if !t.begun {
		t.begun = true
		t.out = httpserver.NewStream(t.w, t.config.WriteTimeout, t.config.Memory)
		t.out.StartEvents()
	}
}

func endEvent(b *v3http.Buffer, id int64) {
	b.Text("id: ")
	b.Int(id)
	b.Text("\n\n")
}

// endEventStream reports err so that a browser's EventSource can act on it, or returns it.
func (t *waiter) endEventStream(err error) error {
	switch e := ErrorOf(err); {
	case e.Status == http.StatusGone:
		t.startEventStream()
		t.out.Event("", "compacted", e.Append(nil))
	case t.begun: // the client connects again
	case e.Status >= http.StatusInternalServerError:
		httpserver.RetryEventStream(t.w, e.Text)
	default:
		return err
	}
	return nil
}
