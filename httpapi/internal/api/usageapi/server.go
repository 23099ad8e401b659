// Package usageapi says what fills the cluster and who loads it. [Server] has the routes behind witanctl du and
// top, and [Meter] is the step in which requests are measured.
package usageapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/usage"
)

const defaultLimit = 20

// Member is the part of *cluster.Node that the routes need.
type Member interface {
	Members() []cluster.Member
	Status() cluster.Status
	ScanUsage(context.Context, *usage.Scan) error
	ServeSamples(sampling.Sampler)
	FetchSample(ctx context.Context, member uint64, d time.Duration) (*sampling.Sample, error)
}

// Config configures a Server. All fields are required.
type Config struct {
	Guard    *access.Guard
	Failures *reply.Reporter
	Monitor  *sampling.Monitor
	Closing  context.Context // ends scans and samples
}

// Server has the handlers. It is safe for concurrent use.
type Server struct {
	member   Member
	config   Config
	scanning chan struct{} // semaphore: scans take one processor at most
}

// New returns a Server, which takes samples for the other members from now on.
func New(m Member, c Config) *Server {
	m.ServeSamples(func(ctx context.Context, d time.Duration) *sampling.Sample {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(c.Closing, cancel)()
		return c.Monitor.Sample(ctx, d)
	})
	return &Server{member: m, config: c, scanning: make(chan struct{}, 1)}
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	return route.Handlers{
		route.Usage:   s.handler(s.v2Usage, s.rejectV2),
		route.V3Usage: s.handler(s.v3Usage, s.rejectV3),
		route.Traffic: s.handler(s.traffic, s.rejectTraffic),
	}
}

// handler responds with the result of serve, whose request ends when the client leaves or the server closes.
func (s *Server) handler(serve func(*http.Request) (any, error), reject func(http.ResponseWriter, *http.Request, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(s.config.Closing, cancel)()
		defer clientconn.CancelOnDisconnect(r)()
		result, err := serve(r.WithContext(ctx))
		if ctx.Err() != nil { // a client that has left does not read this
			err = apierror.New(apierror.Unavailable, "the server is shutting down; send the request to another member").Retry(time.Second)
		}
		if err != nil {
			reject(w, r, err)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		reply.JSON(w, http.StatusOK, result, "\n")
	}
}

// parseQuery returns the parameters of r, which must be among known.
func parseQuery(r *http.Request, known ...string) (url.Values, error) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, apierror.Newf(apierror.Invalid, "the query is malformed: %v", err)
	}
	for name := range query {
		if !slices.Contains(known, name) {
			return nil, apierror.Newf(apierror.Invalid, "unknown parameter %.40q; there are %s", name, strings.Join(known, ", "))
		}
	}
	return query, nil
}

// number returns a parameter from 1 to most.
func number(query url.Values, name string, fallback, most int) (int, error) {
	if !query.Has(name) {
		return fallback, nil
	}
	n, err := strconv.Atoi(query.Get(name))
	if err != nil || n < 1 || n > most {
		return 0, apierror.Newf(apierror.Invalid, "%s must be a number from 1 to %d", name, most)
	}
	return n, nil
}
