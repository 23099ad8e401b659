package httpapi

import (
	"net/http"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/store"
)

// Handler returns the root handler, for tests without a connection.
func (s *Server) Handler() http.Handler { return s.http.Handler }

// Routes returns the router.
func (s *Server) Routes() chi.Routes { return s.routes().(chi.Routes) }

// ParameterNames returns the parameters that parseForm knows.
func ParameterNames() []string { return paramNames[:] }

// MatchGlob is the matcher of /v2/search.
func MatchGlob(pattern, text string) bool { return matchGlob(pattern, text) }

// MemoryUsed returns the reserved bytes of the memory budget.
func (s *Server) MemoryUsed() int64 { return s.memory.Used() }

// MarshalEvent is the reference encoder: it encodes an event, with its children, by encoding/json.
func MarshalEvent(t interface{ Fatalf(string, ...any) }, e *store.Event) string {
	return marshal(t, jsonEvent{e.Action.String(), asJSON(e.Node, e.Action.Removes()), asJSON(e.Prev, false)}) + "\n"
}

// SetWriteTimeout changes how long a client may take for a chunk of a long response. It is
// called before Serve.
func (s *Server) SetWriteTimeout(d time.Duration) { s.writeTimeout = d }

// HoldMemory exhausts the memory budget until release is called.
func (s *Server) HoldMemory() (release func()) {
	share := s.memory.Share()
	share.Force(1 << 40)
	return share.Close
}
