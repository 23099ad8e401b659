package v2api

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/store"
)

// handleKeys serves /v2/keys: it parses the request and dispatches it to a write, a watch or a
// read. An invalid parameter is an error even if the method does not use it (docs/internals/v2-contract.md §1.1, §1.4).
func (s *Server) handleKeys(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	p, err := s.parseParams(r)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	key := parseKey(r.URL.Path)
	p.classify(w, r)
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		s.write(w, r, key, &p)
	case p.isPlainWatch():
		s.watch(w, r, key, &p)
	case p.wait && !p.quorum:
		s.watchWithOptions(w, r, key, &p)
	default:
		s.read(w, r, key, &p)
	}
}

// isPlainWatch reports whether the request is a watch with only v2's parameters.
func (p *params) isPlainWatch() bool { return p.wait && !p.quorum && p.read == readOptions{} }

// IsPlainWatch reports whether a GET will be parked in package longpoll, unless it is rejected.
func IsPlainWatch(r *http.Request) bool {
	if route.Of(r).Waits != route.Parked {
		return false
	}
	var unconfigured Server // only the limits of values depend on it, and a watch with a value is unusual
	p, err := unconfigured.parseParams(r)
	return err == nil && p.isPlainWatch()
}

// classify labels quorum reads and watches, so that the metrics separate them from other GETs.
func (p *params) classify(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Method != http.MethodGet:
	case p.quorum:
		observe.SetMethod(w, observe.QuorumGet)
	case p.wait:
		observe.SetMethod(w, observe.Watch)
	}
}

// parseKey returns the key that a request path in the key space names.
func parseKey(decoded string) store.Key {
	rest, _ := route.KeyPath(decoded)
	return store.ParseKey(rest)
}
