// Package services reads the keys below /services of both APIs as services and instances, and serves them at
// /v2/services (docs/services.md), where an instance is also registered, changed and removed. [Read] also serves
// other views of them, and [Follower] tells long polls and DNS what has changed.
package services

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/v2api"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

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
	fresh  v2api.Freshness

	// slots is a semaphore for building listings. One change wakes all long polls, and processors
	// must remain for other requests.
	slots chan struct{}
}

// New returns a Server for the keys of src.
func New(src Source, c Config) *Server {
	confirm := func() error {
		r, err := open(c.Closing, src, Query{Rights: allRights(c.Guard), Quorum: true})
		r.close()
		return err
	}
	return &Server{
		source: src, config: c, fresh: v2api.Freshness{Confirm: confirm, Advice: ", or accept an old list with maxStale=0"},
		slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
}

// Freshness returns the age of the services, for v2api.KeepFresh.
func (s *Server) Freshness() *v2api.Freshness { return &s.fresh }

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
	var changes *Follower // nil unless the response may be partial
	if req.wait {
		observe.SetMethod(w, observe.Watch)
		f := NewFollower(s.config.Policy, s.config.Guard.CallerOf(r.Context()).LocalGrant)
		defer f.Reset()
		if err := s.await(r, req, f); err != nil {
			return err
		}
		if req.mayBePartial() {
			changes = f
		} else {
			f.Reset()
		}
	} else if req.Quorum {
		defer clientconn.CancelOnDisconnect(r)()
	}
	if req.Rights, err = s.rights(r.Context(), req.Query); err != nil {
		return err
	}
	if req.maxStale > 0 {
		if _, err := s.fresh.Require(r.Context(), req.maxStale); err != nil {
			return err
		}
	}
	share := s.config.Memory.Share()
	defer share.Close()
	body, index, err := s.encode(r.Context(), req, changes, &share)
	if err != nil {
		return err
	}
	h := w.Header()
	h[reply.HeaderIndex] = []string{strconv.FormatUint(index, 10)}
	h.Set("Cache-Control", "no-store")
	// With a length, a gateway knows that this is no stream of events which it could resume.
	h[reply.HeaderContentLength] = []string{strconv.Itoa(len(body))}
	h[reply.HeaderContentType] = reply.JSONType
	w.WriteHeader(http.StatusOK)
	reply.Body(w, body)
	return nil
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
	rights, err := s.rights(r.Context(), req.Query)
	if err != nil {
		return err
	}
	defer clientconn.OnDisconnect(r, func() { cancel(nil) })()
	req.Rights = rights
	if replaced, err := s.catchUp(r.Context(), req); replaced || err != nil {
		return err
	}
	if err := f.resume(r.Context(), req.Query, req.next(), cmp.Or(req.view, rights.digest())); err != nil {
		return err
	}
	err = s.fresh.WhileFresh(ctx, req.maxStale, func(ctx context.Context) error { // a member that is cut off sees no change
		f.Await(ctx)
		return context.Cause(ctx)
	})
	if errors.Is(context.Cause(ctx), errWaitOver) {
		return nil
	}
	return err
}

// encode returns the body of the response and its index. share then holds the memory of the body. changes may be nil.
func (s *Server) encode(ctx context.Context, req request, changes *Follower, share *budget.Share) ([]byte, uint64, error) {
	r, err := open(ctx, s.source, req.Query)
	if err != nil {
		return nil, 0, err
	}
	defer r.close()
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-ctx.Done():
		return nil, 0, ctx.Err()
	}
	c := collector{query: req.Query, share: share}
	if changes != nil {
		c.Listing, err = changes.finish(ctx, req.Query, r, share)
	}
	if err == nil && !c.Partial {
		share.Close()
		err = c.collect(ctx, r)
	}
	if err != nil {
		return nil, 0, err
	}
	body, err := json.Marshal(req.document(c.Listing))
	share.Close()
	share.Force(cap(body))
	return append(body, '\n'), c.Index, err
}

// document returns the listing in the shape that the request asks for.
func (req request) document(l service.Listing) any {
	if req.prometheus {
		return targetGroups(l)
	}
	if req.waitIndex == 0 { // whoever sends waitIndex gets a view that members of every release understand
		l.View = service.ViewWithIndex(l.View, l.Index)
	}
	if req.Name == "" {
		return l
	}
	one := service.Service{Name: req.Name, Instances: []service.Instance{}}
	if len(l.Services) > 0 {
		one = l.Services[0]
	}
	return struct {
		Index uint64 `json:"index"`
		View  string `json:"view"`
		service.Service
		Skipped []service.Skipped `json:"skipped"`
		APIs    []string          `json:"apis,omitzero"`
		Drains  []service.Drain   `json:"drains,omitzero"`
	}{l.Index, l.View, one, l.Skipped, l.APIs, l.Drains}
}
