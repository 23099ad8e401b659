package v2api

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// sharedResponseBytes is the size up to which the response to a write is the encoding that the watchers
// get too. The event keeps that in memory, and a large one costs more to allocate than to make twice.
const sharedResponseBytes = 2 << 10

// write serves a PUT, POST or DELETE of a key.
func (s *Server) write(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	now := s.config.Now()
	cmd := p.command(r.Method, key, now)
	cmd.Time = now.UnixMilli()
	defer clientconn.CancelOnDisconnect(r)()
	result, err := s.backend.Do(writeContext(r), cmd, p.seen)
	if err != nil {
		result, err = s.removeDownService(r.Context(), cmd, p.seen, err)
	}
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	event := result.Event
	var body []byte
	switch {
	case p.noValueOnSuccess && !event.Action.Removes():
		body = []byte(`{"action":"` + event.Action.String() + "\"}\n")
	case p.base64:
		body = appendEventAs(nil, event, true)
	case eventSizeHint(event) > sharedResponseBytes:
		buf := responseBuffers.Get().(*buffer)
		defer buf.releaseResponse()
		buf.b = appendEvent(slices.Grow(buf.b, eventSizeHint(event)), event)
		body = buf.b
	default:
		body = event.Encoded(EncodeEvent)
	}
	if cap(body) > reply.Chunk { // too late to reject, but it still counts against the budget
		share := s.config.Memory.Share()
		share.Force(cap(body))
		defer share.Close()
	}
	writeResponse(w, r, successStatus(event), result, body)
}

// removeDownService repeats the removal of a service's directory that has only down records, together with those.
// The members wrote them, so they must not be in the way of a user who sees an empty directory. In all other cases it
// returns failure, the error of cmd.
func (s *Server) removeDownService(ctx context.Context, cmd store.Command, seen uint64, failure error) (cluster.Answer, error) {
	e, rejected := errors.AsType[*store.Error](failure)
	if !rejected || e.Code != store.CodeDirNotEmpty || cmd.Key.Parent().String() != service.Dir {
		return cluster.Answer{}, failure
	}
	records := store.Command{Op: store.OpDelete, Key: cmd.Key.Child(service.DownName), Dir: true, Recursive: true}
	a, err := s.backend.Do(ctx, store.Command{Op: store.OpBatch, Batch: []store.Command{records, cmd}, Time: cmd.Time}, seen)
	if err == nil {
		a.Event = a.Batch[1]
		return a, nil
	}
	_, rejected = errors.AsType[*store.Error](err)
	if _, denied := errors.AsType[*reply.V2Error](err); rejected || denied {
		return cluster.Answer{}, failure
	}
	return a, err // its outcome may be unknown
}

// successStatus returns 201 if the write created a node, and otherwise 200.
func successStatus(e *store.Event) int {
	if e.Action == store.ActionCreate || e.Action == store.ActionSet && e.Prev == nil {
		return http.StatusCreated
	}
	return http.StatusOK
}

// command converts a PUT, POST or DELETE to a store command. Only this function chooses the
// operation (docs/internals/v2-contract.md §1.2).
func (p *params) command(method string, key store.Key, now time.Time) store.Command {
	switch method {
	case http.MethodDelete:
		return p.deletion(key)
	case http.MethodPost:
		return p.creation(store.OpCreateInOrder, key, now)
	}
	switch {
	case p.hasPrevExist && !p.prevExist: // other conditions do not matter
		return p.creation(store.OpCreate, key, now)
	case p.conditional():
		c := p.write(store.OpCompareAndSwap, key, now)
		c.PrevIndex, c.PrevValue, c.Refresh = p.prevIndex, p.prevValue, p.refresh
		return c
	case p.prevExist:
		c := p.write(store.OpUpdate, key, now)
		c.Refresh = p.refresh
		return c
	default:
		c := p.creation(store.OpSet, key, now)
		c.Refresh = p.refresh
		return c
	}
}

func (p *params) conditional() bool { return p.prevIndex != 0 || p.prevValue != "" }

func (p *params) deletion(key store.Key) store.Command {
	if p.conditional() {
		return store.Command{Op: store.OpCompareAndDelete, Key: key, PrevIndex: p.prevIndex, PrevValue: p.prevValue}
	}
	return store.Command{Op: store.OpDelete, Key: key, Dir: p.dir || p.recursive, Recursive: p.recursive}
}

// creation is write for the operations that can create a directory.
func (p *params) creation(op store.Op, key store.Key, now time.Time) store.Command {
	c := p.write(op, key, now)
	if p.dir {
		c.Dir, c.Value = true, ""
	}
	return c
}

func (p *params) write(op store.Op, key store.Key, now time.Time) store.Command {
	c := store.Command{Op: op, Key: key, Value: p.value}
	if p.hasTTL {
		c.HasTTL, c.TTL, c.Expiration = true, p.ttl, expiration(now, p.ttl)
	}
	return c
}

// expiration returns now plus ttl seconds in Unix nanoseconds. It saturates at
// math.MaxInt64, in the year 2262.
func expiration(now time.Time, ttl int64) int64 {
	start := now.UnixNano()
	if ttl > (math.MaxInt64-start)/int64(time.Second) {
		return math.MaxInt64
	}
	return start + ttl*int64(time.Second)
}
