package v2api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// waiterMaxStale is how long a request without maxStale goes on waiting at a member that is cut off.
const waiterMaxStale = 15 * time.Second

// maxSettingsWait frees the place of a client that has left unnoticed.
const maxSettingsWait = 10 * time.Minute

var errStopping = apierror.New(apierror.Unavailable, "this member is stopping; ask another member").Retry(time.Second)

var errCutOff = apierror.Newf(apierror.Unavailable, "this member has reached no quorum for %v; ask another member", waiterMaxStale).Retry(time.Second)

// settingsRequest is a validated request to /v2/settings.
type settingsRequest struct {
	scope    store.Scope
	wait     bool
	view     string        // what the client has
	timeout  time.Duration // 0 means the longest
	maxStale time.Duration // 0 means a quorum read
}

// handleSettings responds with all values below a directory, and first waits for them to differ from a view if the
// client asks for that (docs/settings.md). A PUT writes them.
func (s *Server) handleSettings(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	w.Header()["Cache-Control"] = noStore // the URL with a view comes back whenever the values do
	if r.Method == http.MethodPut {
		if err := s.putSettings(w, r); err != nil {
			s.writeError(w, r, err)
		}
		return
	}
	q, err := s.parseSettings(r)
	if err == nil {
		err = s.serveSettings(w, r, &q)
	}
	if err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) parseSettings(r *http.Request) (settingsRequest, error) {
	f := parseForm(r)
	q := settingsRequest{
		scope: store.Scope{Key: store.ParseKey(route.Rest(r)), Hidden: f.bool(paramHidden)},
		wait:  f.bool(paramWait), view: f.values[paramView], timeout: f.duration(paramTimeout), maxStale: f.maxStale(),
	}
	for _, p := range [...]param{paramWaitIndex, paramSince, paramAtIndex, paramAtTime, paramMinIndex, paramEncoding} {
		if f.given[p] {
			f.fail(apierror.V2InvalidField, p.quoted()+` does not apply to settings, which take "wait", "view", "timeout", "maxStale" and "hidden"`)
		}
	}
	if q.wait && r.Method != http.MethodGet {
		f.fail(apierror.V2InvalidField, `"wait" can only be used with GET requests`)
	}
	if q.scope.Key.IsRoot() && s.config.Groups > 1 {
		f.fail(apierror.V2InvalidField, "with several key groups, a read of / can show part of a batch; name a directory")
	}
	if f.err != nil {
		return q, f.err
	}
	return q, nil
}

func (s *Server) serveSettings(w http.ResponseWriter, r *http.Request, q *settingsRequest) error {
	access.RecordOf(r.Context()).SetKey(q.scope.Key)
	if q.wait {
		observe.SetMethod(w, observe.Watch)
	}
	dir := s.settings.join(q.scope)
	defer dir.Leave()
	stop := clientconn.CancelOnDisconnect(r) // the metrics then do not count a client that leaves as a failure
	state, index, err := s.presentSettings(r.Context(), dir, q)
	stop()
	if err != nil {
		return err
	}
	if q.wait && state.Value.view == q.view {
		changed := state.Value.changed
		state.Release()
		return s.awaitSettings(w, r, q, changed)
	}
	return s.sendSettings(w, r, q, state, index)
}

// sendSettings responds with a state, and releases it.
func (s *Server) sendSettings(w http.ResponseWriter, r *http.Request, q *settingsRequest, state *sharedSettings, index uint64) error {
	defer state.Release()
	// The state was read for everybody, and the caller may have lost the permission since the request began.
	if err := s.mayReadBelow(r.Context(), q.scope.Key); err != nil {
		return err
	}
	head := fmt.Appendf(make([]byte, 0, 80), `{"view":"%s","index":%d,`, state.Value.view, index)
	h, size := w.Header(), len(head)+len(state.Value.body)
	h.Set(reply.HeaderIndex, strconv.FormatUint(index, 10))
	h.Set(reply.HeaderContentLength, strconv.Itoa(size)) // also tells a gateway that this is no stream of events
	h[reply.HeaderContentType] = reply.JSONType
	clientconn.ExpectBody(r, size)
	reply.Body(w, head)
	reply.Body(w, state.Value.body)
	return nil
}

// presentSettings returns a state that has every change acknowledged before the call, or before maxStale, and an
// index at which that state held. The caller releases the state.
func (s *Server) presentSettings(ctx context.Context, dir settingsDir, q *settingsRequest) (*sharedSettings, uint64, error) {
	if q.maxStale == 0 {
		s.fresh.Refresh(waiterMaxStale) // for the wait, and for a client that falls back to maxStale
	} else if _, err := s.fresh.Require(ctx, q.maxStale); err != nil {
		return nil, 0, err
	}
	// This checks the permission and yields the index. The directory's keys are not read.
	a, err := s.backend.Get(ctx, cluster.Read{Key: q.scope.Key, Recursive: true, Quorum: q.maxStale == 0})
	closeTree(a)
	if index, missing := missingAt(err); missing {
		a.Index = index
	} else if err != nil {
		return nil, 0, err
	}
	state, err := dir.state(ctx, a.Index, nil)
	if err != nil {
		return nil, 0, err
	}
	return state, max(a.Index, state.Value.index), nil
}

// mayReadBelow fails unless the caller may now read all that is below key.
func (s *Server) mayReadBelow(ctx context.Context, key store.Key) error {
	grant, err := s.config.Guard.CallerOf(ctx).Grant(ctx)
	if err == nil && !grant.Reads(key).Below {
		return denied(ctx, "read", key, true)
	}
	return err
}

// missingAt reports whether the error of a read says that nothing is at its key, and at which index.
func missingAt(err error) (index uint64, missing bool) {
	if e, ok := errors.AsType[*store.Error](err); ok && (e.Code == store.CodeKeyNotFound || e.Code == store.CodeNotDir) {
		return e.Index, true
	}
	return 0, false
}
