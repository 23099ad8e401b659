package v2api

import (
	"encoding/json"
	"net/http"
	"unicode/utf8"
	"unsafe"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// readRaw responds with the value of a key and nothing else.
func (s *Server) readRaw(w http.ResponseWriter, r *http.Request, a cluster.Answer) {
	node := a.Event.Node
	if node.Dir {
		a.Tree.Close()
		s.writeError(w, r, &store.Error{Code: store.CodeNotFile, Cause: node.Key.String(), Index: a.Index})
		return
	}
	h := w.Header()
	// A stored page must not run as a script of this server's origin.
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "sandbox")
	h.Add("Vary", "Accept")
	if isNotModified(r, node) {
		writeEmpty(w, http.StatusNotModified, a)
		return
	}
	share := s.config.Memory.Share()
	defer share.Close()
	if len(node.Value) > reply.Chunk && !share.Take(len(node.Value)) {
		s.writeError(w, r, budget.ErrExhausted)
		return
	}
	value := unsafe.Slice(unsafe.StringData(node.Value), len(node.Value)) //nolint:gosec // only read; saves a copy of the value
	startAnswer(h, a, len(value))
	h.Set(reply.HeaderContentType, rawContentType(r, value))
	w.WriteHeader(http.StatusOK)
	reply.Body(w, value)
}

// rawContentType returns the media type of a value. To a client that is generated from the OpenAPI
// document, application/json means an event. So a value has that type only for a request that takes
// nothing else.
func rawContentType(r *http.Request, value []byte) string {
	switch {
	case !utf8.Valid(value):
		return "application/octet-stream"
	case httpserver.Accepts(r, "application/json") && !httpserver.Accepts(r, "text/plain", "text/*", "*/*") && json.Valid(value):
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}
