package v2api

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// eventsIndexWait is how long /v2/events waits for changes that this member has
// applied to become visible to watchers of the root (docs/internals/design.md §3).
const eventsIndexWait = 500 * time.Millisecond

// handleEvents responds with one page of the changes below a prefix.
func (s *Server) handleEvents(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	f := parseForm(r)
	f.rejectTime()
	f.rejectSecond(r, paramPrefix)
	req := watch.Request{Key: f.key(paramPrefix), Recursive: true, Stream: true}
	if f.given[paramSince] {
		req.From = max(f.uint(paramSince), 1)
	} else {
		req.From = f.uint(paramWaitIndex)
	}
	wait, o := f.bool(paramWait), f.readOptions()
	if wait && r.Method != http.MethodGet {
		f.fail(apierror.V2InvalidField, `"wait" can only be used with GET requests`)
	}
	if f.err != nil {
		s.writeError(w, r, f.err)
		return
	}
	if wait {
		observe.SetMethod(w, observe.Watch)
	} else if err := s.catchUpIfStale(r, req.Key, &o); err != nil {
		s.writeError(w, r, err)
		return
	}
	err := s.respondWithEvents(r, req, &o, func(sub *subscription, share *budget.Share) error {
		// Without a quorum the wait fails. The page then ends at a lower index, which it reports.
		_ = s.backend.WaitIndex(r.Context(), req.Key, sub.result.Index, eventsIndexWait)
		return writeEvents(w, r, sub, wait, &o, share)
	})
	if err != nil {
		s.writeError(w, r, err)
	}
}

// catchUpIfStale applies the member's stale limit to a request for events without wait.
// If the copy is too old, it makes a quorum read of prefix, which fails without a quorum.
func (s *Server) catchUpIfStale(r *http.Request, prefix store.Key, o *readOptions) error {
	if !o.hasDefaultAge() || !s.staleLimit.Exceeded() {
		return nil
	}
	a, err := s.getRecent(r, o, cluster.Read{Key: prefix, Recursive: true})
	closeTree(a)
	o.anyAge = true // the copy is current now, even if other groups still exceed the limit
	return unlessMissing(err, false)
}

// writeEvents responds with one page of the available events. If wait is set, it waits
// for at least one. A page that is cut short may end inside a batch, and says "more".
func writeEvents(w http.ResponseWriter, r *http.Request, sub *subscription, wait bool, o *readOptions, share *budget.Share) error {
	e, err := sub.poll()
	if wait && e == nil && err == nil {
		e, err = sub.next(nil)
	}
	buf, charged := takeBuffer(), 0
	defer buf.release()
	for count := 0; e != nil && count < cmp.Or(o.limit, defaultLimit) && len(buf.b) < o.pageBytes(); count++ {
		if count > 0 {
			buf.b = append(buf.b, ',')
		}
		buf.b = appendEventAs(buf.b, e, o.base64)
		buf.b = buf.b[:len(buf.b)-len(newline)]
		if err := buf.charge(share, &charged); err != nil {
			return err
		}
		e, err = sub.pollSettled()
	}
	if err != nil && !errors.Is(err, watch.ErrEnded) {
		return err
	}
	sub.result.Index = sub.position()
	if e != nil { // the first of the next page
		sub.result.Index = e.Index - 1
	}
	end := "]}\n"
	if e != nil || err != nil && len(buf.b) > 0 {
		end = `],"more":true}` + "\n"
	}
	sub.watcher.Close() // so that no events queue up during a slow write
	buf.b = slices.Insert(buf.b, 0, fmt.Appendf(nil, `{"index":%d,"events":[`, sub.result.Index)...)
	buf.b = append(buf.b, end...)
	writeResponse(w, r, http.StatusOK, sub.result, buf.b)
	return nil
}
