// Package v3rest serves /v3/keys: the v3 key space with plain keys and values (docs/v3.md).
//
// It is a view, and has no state. Each request becomes calls of the services in package v3api, through
// the interceptors that gRPC's calls pass.
//
//	server.go, calls.go   dispatch, errors, and the calls of the services
//	params.go, query.go   parameters
//	condition.go          If-Match and If-None-Match
//	read.go, list.go      a value; a page of keys, or their number
//	page.go               which keys and sub-prefixes a page has
//	times.go              the revision that atTime stands for
//	write.go, lease.go    PUT and DELETE; the lease behind a TTL
//	wait.go               long polls and server-sent events
//	freshness.go          maxStale
//	encode.go             keys as JSON and as headers
//	whoami.go             /v3/auth/whoami
//	changes.go, undo*.go  /v3/changes and /v3/undo, which read past revisions through history.go
package v3rest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// Config configures a Server.
type Config struct {
	Memory *budget.Budget  // for large responses
	CORS   httpserver.CORS // the origins whose pages may make changes

	// WriteTimeout limits each write of a stream.
	WriteTimeout time.Duration

	// Stale limits the age of the copy for waits that have no maxStale.
	Stale rest.StalePolicy

	// Closing is canceled when the server begins to close. It ends waits.
	Closing context.Context
}

// Server has the handler of /v3/keys. It is safe for concurrent use.
type Server struct {
	services *v3api.Services
	config   Config
	kv       pb.KVServer
	leases   pb.LeaseServer

	fresh      rest.Freshness
	staleLimit *rest.StaleLimit
}

// New returns a Server for the keys of the services.
func New(services *v3api.Services, c Config) *Server {
	s := &Server{services: services, config: c}
	services.Register(s)
	s.fresh.Confirm = s.confirm
	s.staleLimit = rest.NewStaleLimit(&s.fresh, c.Stale)
	return s
}

// RegisterService implements grpc.ServiceRegistrar, for New.
func (s *Server) RegisterService(_ *grpc.ServiceDesc, service any) {
	switch service := service.(type) {
	case pb.KVServer:
		s.kv = service
	case pb.LeaseServer:
		s.leases = service
	}
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	return route.Handlers{
		route.V3Keys:    handler(s.serve),
		route.V3Whoami:  handler(s.whoami),
		route.V3Changes: handler(s.changes),
		route.V3Undo:    handler(s.undo),
	}
}

// handler returns a handler that responds with the error of serve, if there is one.
func handler(serve func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		err := serve(w, r)
		if err == nil {
			return
		}
		e := ErrorOf(err)
		if e.Status == http.StatusServiceUnavailable && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			e.RetryAfter = max(e.RetryAfter, time.Second) // nothing was done, so a gateway may try another member
		}
		e.Write(w)
	}
}

// request is a request that is being served.
type request struct {
	*Server
	params
	w   http.ResponseWriter
	r   *http.Request
	ctx context.Context // of its calls
}

// serve responds to r, unless it returns an error.
func (s *Server) serve(w http.ResponseWriter, r *http.Request) error {
	if err := v3http.CheckOrigin(r, s.config.CORS, s.services.AuthEnabled); err != nil {
		return err
	}
	p, err := parseParams(r)
	if err != nil {
		return err
	}
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel()
	q := &request{Server: s, params: p, w: w, r: r, ctx: v3api.HidingPrevValues(ctx)}
	if p.op == opWait {
		defer context.AfterFunc(s.config.Closing, cancel)()
		defer clientconn.OnDisconnect(r, cancel)()
		return q.wait()
	}
	defer clientconn.CancelOnDisconnect(r)()
	if p.atTime != "" {
		if err := q.resolveTime(); err != nil {
			return err
		}
	}
	switch p.op {
	case opList:
		return q.list()
	case opCount:
		return q.count()
	case opPut:
		return q.put()
	case opDelete:
		return q.delete()
	}
	return q.read()
}

// ErrorOf gives a status of their own to the errors for which HTTP has one, and etcd's JSON does not use it.
func ErrorOf(err error) *reply.V3Error {
	e := v3http.ErrorOf(err)
	switch {
	case errors.Is(err, rpctypes.ErrGRPCUserEmpty):
		e.Status, e.Text = http.StatusUnauthorized, e.Text+": auth is enabled, so send a user and a password, or a token"
	case errors.Is(err, rpctypes.ErrGRPCAuthFailed):
		e.Status = http.StatusUnauthorized
	case errors.Is(err, rpctypes.ErrGRPCCompacted):
		e.Status = http.StatusGone
	case errors.Is(err, rpctypes.ErrGRPCRequestTooLarge):
		e.Status, e.Text = http.StatusRequestEntityTooLarge, e.Text+": the key and the value exceed --max-request-bytes"
	case errors.Is(err, rpctypes.ErrGRPCNoSpace):
		e.Status = http.StatusInsufficientStorage
	}
	return e
}

func notFound() error {
	return &reply.V3Error{Status: http.StatusNotFound, Code: int(codes.NotFound), Text: "key not found"}
}

func conditionFailed(format string, args ...any) error {
	return &reply.V3Error{Status: http.StatusPreconditionFailed, Code: int(codes.FailedPrecondition), Text: fmt.Sprintf(format, args...)}
}
