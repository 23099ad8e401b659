package v2api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/watch"
)

// IsSettingsWait reports whether a GET may wait for settings.
func IsSettingsWait(r *http.Request) bool {
	return route.Of(r).Label == route.Settings && httpserver.IsWatch(r)
}

// settingsWaiter is a request that waits for its view to change. It needs no goroutine: a change of the directory, a
// change of the users, and its timer all lead to a call of Resume.
type settingsWaiter struct {
	server  *Server
	request *http.Request
	query   *settingsRequest
	dir     settingsDir
	changed *broadcast // that of a state with the client's view
	audit   *access.Postponed

	deadline time.Time
	recheck  time.Time // when to check again that the member is not cut off

	// Set by the first Resume.
	waker     watch.Waker
	timer     *time.Timer
	stopUsers func()
}

// awaitSettings responds after the view has changed, or after the timeout. changed is that of a present state with
// the client's view. Normally it parks the request, and returns at once.
func (s *Server) awaitSettings(w http.ResponseWriter, r *http.Request, q *settingsRequest, changed *broadcast) error {
	// The request's own context ends with the handler, and its headers would take memory.
	detached := http.Request{Method: r.Method, URL: r.URL, RemoteAddr: r.RemoteAddr}
	waiter := &settingsWaiter{
		server: s, query: q, dir: s.settings.join(q.scope), changed: changed,
		request:  detached.WithContext(access.WithCaller(s.config.Closing, s.config.Guard.CallerOf(r.Context()))),
		deadline: time.Now().Add(min(cmp.Or(q.timeout, maxSettingsWait), maxSettingsWait)),
		recheck:  time.Now().Add(max(q.maxStale/8, rest.MinRecheck)),
		audit:    access.RecordOf(r.Context()).Postpone(),
	}
	if s.config.LongPolls.Suspend(w, r, waiter) {
		return nil
	}
	defer waiter.Close()
	defer clientconn.CancelOnDisconnect(r)()
	waiter.request = r
	woken := wakeup.New()
	for !waiter.Resume(w, woken) {
		select {
		case <-woken:
		case <-s.config.Closing.Done():
		case <-r.Context().Done():
			return r.Context().Err()
		}
	}
	return nil
}

// Resume responds if the wait is over. Otherwise waker is woken when it may be.
func (sw *settingsWaiter) Resume(w http.ResponseWriter, waker watch.Waker) (done bool) {
	s := sw.server
	if sw.waker == nil {
		sw.waker = waker
		sw.timer = time.AfterFunc(maxSettingsWait, waker.Wake)
		sw.stopUsers = s.config.Guard.OnChange(waker.Wake)
	}
	state, index, err := sw.poll(sw.request.Context())
	switch {
	case state != nil: // also while the server closes
	case s.config.Closing.Err() != nil:
		err = errStopping
	case err == nil:
		sw.changed.subscribe(waker)
		sw.timer.Reset(min(time.Until(sw.deadline), time.Until(sw.recheck)))
		return false
	}
	sw.audit.Respond(w, func(w http.ResponseWriter) {
		if state != nil {
			err = s.sendSettings(w, sw.request, sw.query, state, index)
		}
		if err != nil {
			s.writeError(w, sw.request, err)
		}
	})
	return true
}

// poll is presentSettings if the wait is over. Otherwise it returns neither a state nor an error.
//
// A later state is newer than the request too, so a change needs no second quorum read. The claim that nothing
// has changed does.
func (sw *settingsWaiter) poll(ctx context.Context) (*sharedSettings, uint64, error) {
	s, q := sw.server, sw.query
	if err := s.mayReadBelow(ctx, q.scope.Key); err != nil {
		return nil, 0, err
	}
	if sw.changed.woken() {
		state, err := sw.dir.state(ctx, 0, sw.changed)
		if err != nil {
			return nil, 0, err
		}
		if state.Value.view != q.view {
			return state, state.Value.index, nil
		}
		sw.changed = state.Value.changed
		state.Release()
	}
	if !time.Now().Before(sw.deadline) {
		return s.presentSettings(ctx, sw.dir, q)
	}
	if time.Now().Before(sw.recheck) {
		return nil, 0, nil
	}
	var err error
	sw.recheck, err = s.fresh.Require(ctx, cmp.Or(q.maxStale, waiterMaxStale))
	if err != nil && q.maxStale == 0 {
		err = errCutOff
	}
	return nil, 0, err
}

// Close ends the wait.
func (sw *settingsWaiter) Close() {
	if sw.waker != nil {
		sw.timer.Stop()
		sw.stopUsers()
		sw.changed.unsubscribe(sw.waker)
	}
	sw.dir.Leave()
	sw.audit.Finish()
}
