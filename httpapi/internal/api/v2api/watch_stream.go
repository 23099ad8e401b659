package v2api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

var newline = []byte("\n")

// watchWithOptions serves a watch that uses more than v2's parameters.
func (s *Server) watchWithOptions(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	req := watch.Request{Key: key, Recursive: p.recursive, Stream: p.stream || p.read.eventStream, From: p.waitIndex}
	if isLongPoll := !req.Stream && (p.read.timeout > 0 || p.read.maxStale > 0); isLongPoll {
		err := s.respondWithEvents(r, req, &p.read, func(sub *subscription, share *budget.Share) error {
			return awaitEvent(w, r, sub, p.read.base64, share)
		})
		if err != nil {
			s.writeError(w, r, err)
		}
		return
	}
	sub, err := s.subscribe(r, req, &p.read)
	switch {
	case err != nil && p.read.eventStream:
		s.rejectEventStream(w, r, err)
		return
	case err != nil:
		s.writeError(w, r, err)
		return
	}
	defer sub.close()
	st := stream{Stream: httpserver.NewStream(w, s.config.WriteTimeout, s.config.Memory), server: s, ctx: r.Context(), sub: sub, options: p.read}
	defer st.Close()
	st.start(w)
	st.serve()
}

// awaitEvent serves a long poll with a timeout or maxStale. The status depends on the outcome, so the
// header is not sent in advance.
func awaitEvent(w http.ResponseWriter, r *http.Request, sub *subscription, base64 bool, share *budget.Share) error {
	e, err := sub.next(nil)
	if errors.Is(err, watch.ErrEnded) {
		sub.result.Index = sub.position()
		writeEmpty(w, http.StatusNoContent, sub.result)
		return nil
	}
	if err != nil {
		return err
	}
	line, err := encodeWatched(e, base64, func(bytes int) error {
		if !share.Take(bytes) {
			return budget.ErrExhausted
		}
		return nil
	})
	if err == nil {
		writeResponse(w, r, http.StatusOK, sub.result, line)
	}
	return err
}

// rejectEventStream reports an error so that a browser's EventSource can act on it.
func (s *Server) rejectEventStream(w http.ResponseWriter, r *http.Request, err error) {
	switch e := s.config.Failures.V2(r, err); {
	case e.Code == apierror.V2EventIndexCleared:
		st := httpserver.NewStream(w, s.config.WriteTimeout, s.config.Memory)
		defer st.Close()
		st.StartEvents()
		st.Event("", "cleared", bytes.TrimSuffix(e.Append(nil), newline))
	case e.Status >= http.StatusInternalServerError:
		httpserver.RetryEventStream(w, e.Cause)
	default:
		e.Write(w)
	}
}

// stream sends events as they happen, as lines of JSON or as server-sent events.
type stream struct {
	*httpserver.Stream
	server  *Server
	ctx     context.Context
	sub     *subscription
	options readOptions
}

// serve returns when the watch ends, the timeout is over or the client is gone.
func (st *stream) serve() {
	for !st.Failed() {
		e, err := st.next()
		switch {
		case errors.Is(err, watch.ErrEnded), err != nil && errors.As(err, new(*reply.V2Error)): // the next request is told why
			st.sendLastPosition()
			return
		case err != nil:
			st.server.config.Logger.Warn().Err(err).Msg("a watch failed")
			return
		case e != nil:
			st.sendEvent(e)
		case st.options.eventStream:
			st.Heartbeat(st.position())
		default:
			st.Send(newline)
		}
		if deadline := st.sub.deadline; !deadline.IsZero() && time.Now().After(deadline) {
			return // a busy stream never reaches the timeout in next
		}
	}
}

func (st *stream) start(w http.ResponseWriter) {
	startResponse(w.Header(), st.sub.result, -1)
	if !st.options.eventStream {
		w.WriteHeader(http.StatusOK)
		return
	}
	st.options.heartbeat = cmp.Or(st.options.heartbeat, httpserver.Heartbeat)
	st.StartEvents()
	st.Begin(st.position())
}

// next returns the next event, or nil when a heartbeat is due. It flushes only before it waits, so
// a backlog is sent in large writes.
func (st *stream) next() (*store.Event, error) {
	if e, err := st.sub.poll(); e != nil || err != nil {
		return e, err
	}
	if !st.Flush() {
		return nil, watch.ErrEnded
	}
	if st.options.heartbeat == 0 {
		return st.sub.next(nil)
	}
	return st.sub.next(time.After(st.options.heartbeat))
}

func (st *stream) position() string { return strconv.FormatUint(st.sub.position(), 10) }

// sendLastPosition lets the clients of a member that shuts down resume from the present, and not from their last heartbeat.
func (st *stream) sendLastPosition() {
	if st.options.eventStream && st.server.config.Closing.Err() != nil {
		st.Position(st.position())
	}
}

func (st *stream) sendEvent(e *store.Event) {
	line, err := encodeWatched(e, st.options.base64, func(size int) error { return st.Reserve(st.ctx, size) })
	switch {
	case err != nil:
		st.Fail(err)
	case st.options.eventStream:
		st.Event(strconv.FormatUint(e.Index, 10), e.Action.String(), bytes.TrimSuffix(line, newline))
	default:
		st.Send(line)
	}
}
