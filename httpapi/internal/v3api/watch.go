package v3api

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/internal/flatapi"
)

// watchService is etcd's service Watch (docs/internals/v3-contract.md §6).
type watchService struct {
	pb.UnsafeWatchServer
	*Services
}

// unreadRequests is how many requests of a stream are read ahead.
const unreadRequests = 16

// Watch serves all watches of a stream with two goroutines. One only receives. The other does
// everything else, so responses are in order without further means.
func (s watchService) Watch(stream pb.Watch_WatchServer) error {
	space, err := s.member.Flat()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	call := ctx.Value(openCallKey{}).(*openCall)
	ws := &watchStream{
		config: &s.config, space: space, stream: stream, call: call, watches: map[int64]*watch{},
		requests: make(chan *pb.WatchRequest, unreadRequests), wake: call.wake,
	}
	if s.config.Memory != nil {
		ws.memory = s.config.Memory.Share()
	}
	defer ws.close()
	defer context.AfterFunc(ctx, ws.wake.Wake)()
	go func() {
		if err := ws.receive(ctx); !errors.Is(err, io.EOF) { // a stream that is half closed lives on
			cancel(err)
		}
	}()
	for {
		if <-ws.wake; ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := ws.round(); err != nil {
			return err
		}
	}
}

// wakeup tells one goroutine that it has work. Its capacity is 1.
type wakeup chan struct{}

// Wake implements flatapi.Waker.
func (w wakeup) Wake() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// watchStream is one call of Watch. It works in rounds, see round.
type watchStream struct {
	config   *Config
	space    flatapi.Space
	stream   pb.Watch_WatchServer
	call     *openCall
	requests chan *pb.WatchRequest
	wake     wakeup // starts a round

	// mu guards the fields below, and the watches. A round holds it except while it sends, so that
	// timers can work while the client stalls. Lock order: mu, those of the watchers, wokenMu.
	mu        sync.Mutex
	watches   map[int64]*watch
	compacted map[int64]bool // ids of watches that a compaction has ended, and the client has not
	nextID    int64
	rights    access.V3Rights // which allow all of watches
	memory    budget.Share    // for long keys
	lagging   []*watch        // due and far behind; they take turns
	progress  progress
	stall     stall
	closed    bool

	// Reused from one response or round to the next. Encodings do not keep what they are sent.
	header   *pb.ResponseHeader // of this round
	present  int64              // the member's revision when the round began
	response pb.WatchResponse
	events   []*mvccpb.Event
	spare    []*watch

	wokenMu sync.Mutex
	woken   []*watch // due since the last round
}

// watch is one watch of a stream.
type watch struct {
	flatapi.Watcher
	stream *watchStream
	id     int64
	need   need
	floor  int64 // the revision before its start
	memory int   // its part of stream.memory

	// due is set from a call of Wake until the next poll. The watch is then in exactly one list:
	// woken, lagging, or that of the round.
	due atomic.Bool

	fragment  bool
	notify    bool // it has asked for progress_notify
	active    bool // it was sent events since the last interval
	idle      bool // it is owed a notification
	replaying bool // it began in the past, and has not reached the present yet
	dropped   bool // its buffers are dropped, and it was not polled since
	ended     bool
}

// Wake implements flatapi.Waker.
func (w *watch) Wake() {
	if w.due.Swap(true) {
		return
	}
	s := w.stream
	s.wokenMu.Lock()
	s.woken = append(s.woken, w)
	first := len(s.woken) == 1
	s.wokenMu.Unlock()
	if first {
		s.wake.Wake()
	}
}

// receive passes the client's requests on until the stream or ctx ends.
func (s *watchStream) receive(ctx context.Context) error {
	for {
		r, err := s.stream.Recv()
		if err != nil {
			return err
		}
		select {
		case s.requests <- r:
			s.wake.Wake()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// close frees all that the stream holds.
func (s *watchStream) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, w := range s.watches {
		s.remove(w)
	}
	for _, t := range []*time.Timer{s.progress.retry, s.progress.interval, s.stall.timer} {
		if t != nil {
			t.Stop()
		}
	}
}
