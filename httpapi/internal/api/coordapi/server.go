// Package coordapi serves locks, elections, barriers, queues and topics over HTTP.
//
// The rules are those of package coord, which package recipe runs too. A handler only reads its
// request, runs a rule with the caller's permissions, and writes the result.
//
//	call.go, params.go   one request: its names, options and errors
//	bodies.go            bodies that were meant as options
//	keys.go              the Backend as coord.Keys
//	locks.go and others  the handlers of one use
//	lists.go             the pages of names, with counts
//	metrics.go           the depth of queues and the lag of subscribers, for Prometheus
//	stream.go            server-sent events
package coordapi

import (
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/coord"
)

// Config configures a Server. All fields are required.
type Config struct {
	// Unchecked is the keys without permissions, for metrics and for removing a waiter that has lost its own.
	Unchecked v2api.Backend

	Guard         *access.Guard
	Failures      *reply.Reporter
	Memory        *budget.Budget // for large responses
	ClusterID     []string       // the value of X-Etcd-Cluster-Id, shared by all responses
	MaxValueBytes int
	MaxBatchBytes int

	// WriteTimeout is how long a client may take to read one chunk of a stream.
	WriteTimeout time.Duration

	// Now is the wall clock from which the "expiration" of keys is computed.
	Now func() time.Time

	// StaleLimit ends the GETs that wait. Other requests that wait renew their place, which fails without a quorum.
	StaleLimit *rest.StaleLimit

	// Closing ends the requests that wait.
	Closing context.Context
}

// Server has the handlers. It is safe for concurrent use.
type Server struct {
	backend v2api.Backend
	config  Config
	local   coord.Local

	unchecked keys
}

// New returns a Server for the keys of b, which checks the permissions of each call.
func New(b v2api.Backend, c Config) *Server {
	s := &Server{backend: b, config: c}
	s.unchecked = keys{backend: c.Unchecked, config: &s.config}
	return s
}

// methods has the handler of each method of a route. That of GET serves HEAD too.
type methods map[string]func(*call) error

const get, post, put, del = http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	handlers := route.Handlers{}
	for _, use := range []struct {
		collection, dir string
		routes          map[string]methods
	}{
		{route.Locks, coord.LocksDir, map[string]methods{
			"":             {get: listLocks},
			"/{name}":      {get: showLock, post: takeLock},
			"/{name}/{id}": {get: showPlace, put: renewPlace, del: endPlace},
		}},
		{route.Elections, coord.ElectionsDir, map[string]methods{
			"":             {get: listElections},
			"/{name}":      {get: showElection, post: campaign},
			"/{name}/{id}": {get: showPlace, put: renewPlace, del: endPlace},
		}},
		{route.Barriers, coord.BarriersDir, map[string]methods{
			"/{name}": {post: awaitBarrier},
		}},
		{route.Queues, coord.QueuesDir, queueRoutes()},
		{route.Topics, coord.TopicsDir, map[string]methods{
			"":                                 {get: listTopics},
			"/{name}":                          {get: showTopic},
			"/{name}/messages":                 {get: readMessages, post: publish},
			"/{name}/subscribers/{subscriber}": {get: showSubscriber, put: moveSubscriber, del: removeSubscriber},
		}},
	} {
		for rest, byMethod := range use.routes {
			byMethod[http.MethodHead] = byMethod[get]
			handlers[use.collection+rest] = func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, use.dir, byMethod[r.Method]) }
		}
		handlers[use.collection+"/*"] = func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, use.dir, explainPath) }
	}
	return handlers
}
