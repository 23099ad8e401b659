package v2api

import (
	"net/http"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// noBuffering is the X-Accel-Buffering value that makes nginx and similar proxies pass events on at
// once. It is shared and must not be modified.
var noBuffering = []string{"no"}

// watch serves a long poll or, with stream=true, a stream of events. The response header is sent at
// once, and the events follow without a time limit (docs/internals/v2-contract.md §2.1). A watch that ends without an
// event has an empty body, which makes clients watch again.
func (s *Server) watch(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	if err := s.staleLimit.Admit(r.Context()); err != nil {
		s.writeError(w, r, err)
		return
	}
	watcher, result, err := s.backend.Watch(r.Context(), watch.Request{
		Key: key, Recursive: p.recursive, Stream: p.stream, From: p.waitIndex,
	})
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	startResponse(w.Header(), result, -1)
	w.Header()["X-Accel-Buffering"] = noBuffering
	s.config.LongPolls.Park(w, r, watcher, p.stream)
}
