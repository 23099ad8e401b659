package httpapi

import (
	"context"
	"net/http"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Handler returns the root handler, for tests without a connection.
func (s *Server) Handler() http.Handler { return s.http.Handler }

// Routes returns the routes of HTTP/1 that have a handler.
func (s *Server) Routes() chi.Routes {
	routes := chi.NewRouter()
	for pattern, h := range s.router.Load().handlers {
		if route.Named(pattern) != route.NotFound {
			routes.Handle(pattern, h)
		}
	}
	return routes
}

// MemoryUsed returns the reserved bytes of the memory budget.
func (s *Server) MemoryUsed() int64 { return s.memory.Used() }

// HoldBytes holds a part of the memory budget, as slow downloads do, until release is called.
func (s *Server) HoldBytes(n int) (release func()) {
	share := s.memory.Share()
	share.Force(n)
	return share.Close
}

// HoldMemory exhausts the memory budget and its reserve for small responses until release is called.
func (s *Server) HoldMemory() (release func()) {
	share, small := s.memory.Share(), s.memory.Share()
	share.Force(1 << 40)
	_ = small.Await(context.Background(), 1) // only the reserve has that byte
	small.Force(1 << 40)
	return func() {
		share.Close()
		small.Close()
	}
}
