package v2api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// subscription is a watch that its handler serves, because it needs timers or
// its own encoding. Plain v2 watches are served by package longpoll, at less cost.
type subscription struct {
	watcher     *watch.Watcher
	result      cluster.Answer // the positions when the watch began
	wake        chan struct{}
	first, last uint64    // indexes of the events that were returned
	deadline    time.Time // when the client's timeout is over; zero without one
	done        <-chan struct{}
	cancel      context.CancelFunc
	request     *http.Request // nil once OnDisconnect was called

	// With maxStale, the watch fails when the member's copy is older.
	requireFresh func() (recheck time.Time, _ error) // nil without
	recheck      time.Time
}

// subscribe starts a watch. The caller closes it.
func (s *Server) subscribe(r *http.Request, req watch.Request, o *readOptions) (*subscription, error) {
	sub := &subscription{wake: make(chan struct{}, 1), request: r}
	if o.timeout > 0 {
		sub.deadline = time.Now().Add(o.timeout)
	}
	err := s.awaitIndex(r, req.Key, o)
	if err != nil {
		return nil, err
	}
	if maxStale := o.maxStale; maxStale > 0 {
		sub.requireFresh = func() (time.Time, error) { return s.fresh.Require(r.Context(), maxStale) }
		if sub.recheck, err = sub.requireFresh(); err != nil {
			return nil, err
		}
	}
	if o.hasDefaultAge() {
		if err := s.staleLimit.Admit(r.Context()); err != nil {
			return nil, err
		}
	}
	req.Hidden = o.hidden
	if sub.watcher, sub.result, err = s.backend.Watch(r.Context(), req); err != nil {
		return nil, err
	}
	ctx, cancel := s.untilClose(r)
	sub.done, sub.cancel = ctx.Done(), cancel
	if o.hasDefaultAge() {
		stop := s.staleLimit.AfterExceeded(cancel)
		sub.cancel = func() { stop(); cancel() }
	}
	return sub, nil
}

// respondWithEvents starts a watch, and passes it to respond, which sends one response. If the budget refuses the memory
// for that, the request waits in line without the watch. It then watches again, from the first event that it had found.
func (s *Server) respondWithEvents(r *http.Request, req watch.Request, o *readOptions, respond func(*subscription, *budget.Share) error) error {
	share := s.config.Memory.Share()
	defer share.Close()
	return share.Read(r.Context(), func() error {
		sub, err := s.subscribe(r, req, o)
		if err != nil {
			return err
		}
		defer sub.close()
		err = respond(sub, &share)
		req.From = cmp.Or(sub.first, req.From)
		return err
	})
}

func (sub *subscription) close() {
	sub.cancel()
	sub.watcher.Close()
}

// Wake implements watch.Waker.
func (sub *subscription) Wake() {
	select {
	case sub.wake <- struct{}{}:
	default:
	}
}

// poll returns the next available event, or nil, without waiting. The error is also watch.ErrEnded
// when the client has left, the server closes or the stale limit is exceeded.
func (sub *subscription) poll() (*store.Event, error) {
	if err := sub.checkFresh(); err != nil {
		return nil, err
	}
	for {
		select {
		case <-sub.done:
			return nil, watch.ErrEnded
		default:
		}
		e, err := sub.watcher.Poll(sub)
		if e != nil {
			sub.first = cmp.Or(sub.first, e.Index)
			sub.last = e.Index
		}
		if e != nil || err != nil {
			return e, err
		}
		select {
		case <-sub.wake: // there is more history to read
		default:
			return nil, nil
		}
	}
}

// checkFresh enforces maxStale. The rejection has an index, which tells a gateway that the watch had begun.
func (sub *subscription) checkFresh() (err error) {
	if sub.requireFresh == nil || time.Now().Before(sub.recheck) {
		return nil
	}
	sub.recheck, err = sub.requireFresh()
	if e, ok := errors.AsType[*apierror.Error](err); ok {
		stale := reply.V2(e)
		stale.Index = sub.result.Index
		return stale
	}
	return err
}

// pollSettled is poll, but never returns nil between two events of a batch. The hub queues those one by one, under a
// lock for which Position waits.
func (sub *subscription) pollSettled() (*store.Event, error) {
	if e, err := sub.poll(); e != nil || err != nil {
		return e, err
	}
	sub.watcher.Position()
	return sub.poll()
}

// next waits for an event. It returns nil when idle fires, which may be nil, and
// watch.ErrEnded when the timeout is over.
func (sub *subscription) next(idle <-chan time.Time) (*store.Event, error) {
	var timeout <-chan time.Time
	if !sub.deadline.IsZero() {
		timeout = time.After(time.Until(sub.deadline))
	}
	for {
		if e, err := sub.poll(); e != nil || err != nil {
			return e, err
		}
		if sub.request != nil { // only now: a client that has half-closed still gets past events
			sub.cancel, sub.request = clientconn.OnDisconnect(sub.request, sub.cancel), nil
		}
		var recheck <-chan time.Time
		if sub.requireFresh != nil {
			recheck = time.After(time.Until(sub.recheck))
		}
		select {
		case <-sub.wake:
		case <-sub.done:
		case <-recheck:
		case <-timeout:
			return nil, watch.ErrEnded
		case <-idle:
			return nil, nil
		}
	}
}

// position returns the index up to which all events were returned.
func (sub *subscription) position() uint64 { return max(sub.last, sub.watcher.Position()) }

// encodeWatched returns an event as a line of JSON. For a large one it calls reserve: before it makes a copy for this
// watch, or once it has the encoding that all watches share.
func encodeWatched(e *store.Event, base64 bool, reserve func(bytes int) error) ([]byte, error) {
	if base64 {
		if size := eventSizeHint(e) / 3 * 4; size > reply.Chunk {
			if err := reserve(size); err != nil {
				return nil, err
			}
		}
		return appendEventAs(nil, e, true), nil
	}
	line := e.Encoded(EncodeEvent)
	if len(line) > reply.Chunk {
		if err := reserve(len(line)); err != nil {
			return nil, err
		}
	}
	return line, nil
}
