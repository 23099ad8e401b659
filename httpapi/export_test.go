package httpapi

import (
	"net/http"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/store"
)

// Handler is what the server's connections call, for tests without one.
func (s *Server) Handler() http.Handler { return s.http.Handler }

// Routes is the table of paths.
func (s *Server) Routes() chi.Routes { return s.routes().(chi.Routes) }

// ParameterNames returns the parameters that parseForm knows.
func ParameterNames() []string { return paramNames[:] }

// MatchGlob is the matcher of /v2/search.
func MatchGlob(pattern, text string) bool { return matchGlob(pattern, text) }

// MemoryUsed returns how much is held for clients now.
func (s *Server) MemoryUsed() int64 { return s.memory.Used() }

// MarshalEvent is the encoder of the key space by way of encoding/json, with what
// a directory lists.
func MarshalEvent(t interface{ Fatalf(string, ...any) }, e *store.Event) string {
	return marshal(t, jsonEvent{e.Action.String(), asJSON(e.Node, e.Action.Removes()), asJSON(e.Prev, false)}) + "\n"
}

// SetWriteTimeout changes how long a client may take for a chunk of a long answer. It is
// called before Serve.
func (s *Server) SetWriteTimeout(d time.Duration) { s.writeTimeout = d }

// HoldMemory holds as much as there is for clients until it is released.
func (s *Server) HoldMemory() (release func()) {
	share := s.memory.Share()
	share.Force(1 << 40)
	return share.Close
}
