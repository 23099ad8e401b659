package admission

import (
	"net"
	"net/http"
)

// httpConnectionBytes estimates the goroutine and the buffers that net/http keeps for a connection, even an idle one.
const httpConnectionBytes = 20 << 10

// LimitKeepAlive counts the connections of s. While the heap is full, each response closes its connection, so that idle
// connections cannot pile up. Unlike closing those directly, that never cuts off a request. Call it before s serves.
func (g *MemoryGuard) LimitKeepAlive(s *http.Server) {
	if g == nil {
		return
	}
	handler, connState := s.Handler, s.ConnState
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if g.full.Load() {
			w.Header().Set("Connection", "close")
		}
		handler.ServeHTTP(w, r)
	})
	s.ConnState = func(c net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			g.Add(httpConnectionBytes)
		case http.StateClosed, http.StateHijacked:
			g.Add(-httpConnectionBytes)
		case http.StateActive, http.StateIdle:
		}
		if connState != nil {
			connState(c, state)
		}
	}
}
