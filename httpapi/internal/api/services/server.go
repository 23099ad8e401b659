// Package services reads the keys below /services of both APIs as services and instances, and serves them at
// /v2/services (docs/services.md), where an instance is also registered, changed and removed. [Read] also serves
// other views of them, and [Follower] tells long polls and DNS what has changed.
package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// wakeSpread is how long a list is kept after the response to a long poll, for the others that the same change has woken.
const wakeSpread = 100 * time.Millisecond

// errWaitOver is why a long poll gets its response although nothing has changed.
var errWaitOver = errors.New("the wait is over")

// Config configures a Server. All fields are required.
type Config struct {
	Failures  *reply.Reporter
	Guard     *access.Guard
	Policy    *Policy
	Memory    *budget.Budget  // for listings
	ClusterID []string        // the value of X-Etcd-Cluster-Id
	Closing   context.Context // ends long polls

	// For the route of one instance.
	Keys          v2api.Backend                                                                       // checks the caller's permissions
	DoFor         func(ctx context.Context, key store.Key, cmd store.Command) (cluster.Answer, error) // see v2api.Server.DoFor
	Member        Member
	MaxValueBytes int
	Now           func() time.Time // the wall clock from which the "expiration" of keys is computed
}

// Member is the part of httpapi.Backend with which a member writes on its own account.
type Member interface {
	Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error)
	Leader() (cluster.Member, bool)
	Status() cluster.Status
}

// Server has the handlers of /v2/services. It is safe for concurrent use.
type Server struct {
	source Source
	config Config
	fresh  rest.Freshness
	lists  *lists
	drains *recordLocks
}

// New returns a Server for the keys of src.
func New(src Source, c Config) *Server {
	confirm := func() error {
		r, err := open(c.Closing, src, Query{Rights: allRights(c.Guard), Quorum: true})
		r.close()
		return err
	}
	return &Server{
		source: src, config: c, fresh: rest.Freshness{Confirm: confirm, Advice: ", or accept an old list with maxStale=0"},
		lists: newLists(src, c), drains: newRecordLocks(),
	}
}

// Freshness returns the age of the services, for rest.KeepFresh.
func (s *Server) Freshness() *rest.Freshness { return &s.fresh }

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	return route.Handlers{
		route.Services: s.handle, route.Services + "/*": s.handle, route.Instance: s.handle, route.InstanceDown: s.handle,
		route.Drain: s.handleDrain,
	}
}

func (s *Server) handle(w http.ResponseWriter, r *http.Request) {
	if !isRead(r) && route.Of(r).Pattern == route.Services+"/*" && !strings.Contains(route.Rest(r), "/") {
		httpserver.Allow(http.MethodGet)(nil).ServeHTTP(w, r) // 405: a whole service is only read
		return
	}
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	serve := s.serveInstance
	if isRead(r) && !strings.Contains(listedName(r), "/") {
		serve = s.serveList
	}
	if err := serve(w, r); err != nil {
		s.config.Failures.V2(r, err).Write(w)
	}
}

func isRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

func (s *Server) serveList(w http.ResponseWriter, r *http.Request) error {
	req, err := parseRequest(r)
	if err != nil {
		return err
	}
	access.RecordOf(r.Context()).SetKey(req.key())
	var follower *Follower // nil unless the response may be partial
	if req.wait {
		observe.SetMethod(w, observe.Watch)
		if req.Rights, err = s.rights(r.Context(), req.Query); err != nil {
			return err
		}
		f := NewFollower(s.config.Policy, s.config.Guard.CallerOf(r.Context()).LocalGrant)
		defer f.Reset()
		if err := s.await(r, req, f); err != nil {
			return err
		}
		if req.mayBePartial() {
			follower = f
		} else {
			f.Reset()
		}
	}
	defer clientconn.CancelOnDisconnect(r)()
	if req.Rights, err = s.rights(r.Context(), req.Query); err != nil {
		return err
	}
	if req.maxStale > 0 {
		if _, err := s.fresh.Require(r.Context(), req.maxStale); err != nil {
			return err
		}
	}
	return s.sendList(w, r, req, follower)
}

// sendList responds with a list that is at least as new as the request's own read. follower may be nil.
func (s *Server) sendList(w http.ResponseWriter, r *http.Request, req request, follower *Follower) error {
	ctx, arrived := r.Context(), time.Now()
	needed, err := positionOf(ctx, s.source, req.Query)
	if err != nil {
		return err
	}
	var changes *changeSet
	if follower != nil {
		if changes, err = follower.finish(ctx, req.Query, needed); err != nil {
			return err
		}
	}
	spec := req.spec()
	if changes != nil {
		spec.partial, spec.changed = true, changes.names
		needed = position{max(needed.index, changes.at.index), max(needed.revision, changes.at.revision)}
	}
	topic := s.lists.join(spec)
	if req.wait {
		defer func() { time.AfterFunc(wakeSpread, topic.Leave) }()
	} else {
		defer topic.Leave()
	}
	result, err := topic.Get(ctx, func(l list) bool {
		// TTLs change without a new position. A long poll is not woken by that, so it can do with those of a moment ago.
		hasPresentTTLs := req.wait || !l.begun.Before(arrived)
		return l.at.covers(needed) && hasPresentTTLs
	})
	if err != nil {
		return err
	}
	defer result.Release()
	l := result.Value
	if l.err != nil {
		return l.err
	}
	if changes != nil {
		l.index, l.view = changes.at.index, req.Rights.view(changes.at.revision)
	}
	writeList(w, r, req, l)
	return nil
}

func writeList(w http.ResponseWriter, r *http.Request, req request, l list) {
	if req.waitIndex == 0 { // a loop that sends waitIndex carries the index itself
		l.view = service.ViewWithIndex(l.view, l.index)
	}
	var head []byte
	if !req.prometheus {
		head = fmt.Appendf(make([]byte, 0, 80), `{"index":%d,"view":"%s",`, l.index, l.view)
	}
	h, size := w.Header(), len(head)+len(l.body)
	h[reply.HeaderIndex] = []string{strconv.FormatUint(l.index, 10)}
	h.Set("Cache-Control", "no-store")
	// With a length, a gateway knows that this is no stream of events which it could resume.
	h[reply.HeaderContentLength] = []string{strconv.Itoa(size)}
	h[reply.HeaderContentType] = reply.JSONType
	clientconn.ExpectBody(r, size)
	w.WriteHeader(http.StatusOK)
	reply.Body(w, head)
	reply.Body(w, l.body)
}

// rights returns the caller's current rights. It rejects a caller to whom q can show nothing:
// Prometheus would take an empty list for the truth, and drop its targets.
func (s *Server) rights(ctx context.Context, q Query) (Rights, error) {
	g, err := s.config.Guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return Rights{}, err
	}
	r := s.config.Policy.RightsOf(ctx, g)
	if inV2 := r.showsV2() && (q.Name == "" || r.shows(q.key())); !inV2 && !r.showsV3(q.v3Prefix()) {
		return Rights{}, r.denied()
	}
	return r, nil
}

// await returns nil when it is time to respond to a long poll: after a change of the services or of the
// caller's permissions, after the timeout, or because the server closes. It fails once the member's copy is too old.
func (s *Server) await(r *http.Request, req request, f *Follower) error {
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	defer context.AfterFunc(s.config.Closing, func() { cancel(errWaitOver) })()
	if limit := req.longestWait(); limit > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeoutCause(ctx, limit, errWaitOver)
		defer stop()
	}
	defer clientconn.OnDisconnect(r, func() { cancel(nil) })()
	if replaced, err := s.catchUp(r.Context(), req); replaced || err != nil {
		return err
	}
	if err := f.resume(r.Context(), req.Query, req.next(), cmp.Or(req.view, req.Rights.digest())); err != nil {
		return err
	}
	err := s.fresh.WhileFresh(ctx, req.maxStale, func(ctx context.Context) error { // a member that is cut off sees no change
		f.Await(ctx)
		return context.Cause(ctx)
	})
	if errors.Is(context.Cause(ctx), errWaitOver) {
		return nil
	}
	return err
}
