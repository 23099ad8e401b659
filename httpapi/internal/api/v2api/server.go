// Package v2api serves the routes of etcd's v2 API that read and write keys: /v2/keys, and the
// additions /v2/batch, /v2/changes, /v2/events, /v2/forget, /v2/history, /v2/search, /v2/settings and /v2/undo.
//
// A handler parses its request once into a typed command, read or watch, calls the [Backend], and
// encodes the result. The wire format is etcd's; comments give the reason wherever it differs.
//
// A request to /v2/keys passes these files:
//
//	handlers.go                    the handler of each route
//	keys.go, form.go, params*.go   parsing and dispatch
//	write.go, read*.go, watch*.go  the three kinds of request
//	backend*.go                    the Backend, wrapped for permissions, tracing and key limits
//	encode.go, listing*.go         JSON of events, and of large reads
//	response.go                    headers and status codes
package v2api

import (
	"context"
	"net/http"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Backend is the part of httpapi.Backend that has the keys.
type Backend interface {
	Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error)
	Get(ctx context.Context, r cluster.Read) (cluster.Answer, error)
	WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error
	Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error)
}

// Config configures a Server. Fields are required unless they say otherwise.
type Config struct {
	Logger    zerolog.Logger
	Failures  *reply.Reporter
	Guard     *access.Guard
	Tracer    trace.Tracer // nil turns tracing off
	LongPolls *longpoll.Pool
	Memory    *budget.Budget // for large responses
	ClusterID []string       // the value of X-Etcd-Cluster-Id, shared by all responses

	Groups int // the number of key groups

	MaxValueBytes, MaxBatchBytes int
	MaxKeyBytes, MaxKeyDepth     int // 0 means the store's limits

	// WriteTimeout is how long a client may take to read one chunk of a long response.
	WriteTimeout time.Duration

	// Stale limits the age of the copy for reads and watches that have no maxStale. It is optional.
	Stale rest.StalePolicy

	// Now is the wall clock from which the "expiration" field is computed.
	Now func() time.Time

	// Closing ends watches and minIndex waits.
	Closing context.Context
}

// Server has the handlers of the key routes. It is safe for concurrent use.
type Server struct {
	backend     *authBackend
	config      Config
	encodeSlots chan struct{} // semaphore: listings that are being encoded
	fresh       rest.Freshness
	staleLimit  *rest.StaleLimit
	settings    settingsDirs
}

// untilClose returns a context that ends with the request, or when the server begins to close.
func (s *Server) untilClose(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(s.config.Closing, func() { cancel(cluster.ErrStopped) })
	return ctx, func() { stop(); cancel(nil) }
}
