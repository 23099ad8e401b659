package v2api

import (
	"runtime"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// New returns a Server for the keys of b.
func New(b Backend, c Config) *Server {
	return &Server{
		backend:     &authBackend{Backend: traced(limitKeys(b, &c), &c), guard: c.Guard},
		config:      c,
		encodeSlots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
}

// Backend returns the keys behind the checks of permissions and limits, for other routes that use keys.
func (s *Server) Backend() Backend { return s.backend }

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	return route.Handlers{
		route.Keys:           s.handleKeys,
		route.History + "/*": s.handleHistory,
		"/v2/batch":          s.handleBatch,
		"/v2/events":         s.handleEvents,
		"/v2/search":         s.handleSearch,
	}
}
