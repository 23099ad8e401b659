package v2api

import (
	"net/http"
	"unsafe"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/internal/rawvalue"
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
	rawvalue.Protect(h)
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
	startResponse(h, a, len(value))
	h.Set(reply.HeaderContentType, rawvalue.ContentType(r, value))
	w.WriteHeader(http.StatusOK)
	reply.Body(w, value)
}
