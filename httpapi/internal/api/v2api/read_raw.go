package v2api

import (
	"net/http"
	"unsafe"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/store"
)

// writeRaw responds with the value of a key and nothing else.
func (l *listing) writeRaw() error {
	w, r, a := l.w, l.r, l.result
	node := a.Event.Node
	if node.Dir {
		return &store.Error{Code: store.CodeNotFile, Cause: node.Key.String(), Index: a.Index}
	}
	h := w.Header()
	rest.ProtectValue(h)
	if isNotModified(r, node) {
		writeEmpty(w, http.StatusNotModified, a)
		return nil
	}
	if len(node.Value) > reply.Chunk && !l.share.Take(len(node.Value)) {
		return budget.ErrExhausted
	}
	value := unsafe.Slice(unsafe.StringData(node.Value), len(node.Value)) //nolint:gosec // only read; saves a copy of the value
	startResponse(h, a, len(value))
	h.Set(reply.HeaderContentType, rest.ValueContentType(r, value))
	w.WriteHeader(http.StatusOK)
	reply.Body(w, value)
	return nil
}
