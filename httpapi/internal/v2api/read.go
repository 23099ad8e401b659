package v2api

import (
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/v2code"
	"github.com/witan-kv/witan/store"
)

// maxIndexWait is the longest wait for minIndex, whatever the client allows.
const maxIndexWait = time.Minute

// read serves a GET or HEAD of a key, in the form that its options and its size call for.
func (s *Server) read(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	answer, err := s.get(r, key, p)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	node := answer.Event.Node
	countsDown := node.HasTTL && !node.Dir && !p.read.raw
	if countsDown {
		w.Header()["Cache-Control"] = noStore
	}
	switch {
	case p.read.raw:
		s.readRaw(w, r, answer)
	case !p.read.count && !countsDown && isNotModified(r, node):
		writeEmpty(w, http.StatusNotModified, answer)
	case answer.Tree != nil || len(node.Value) > longValue || p.read != readOptions{}:
		s.list(w, r, answer, &p.read)
	default:
		writeNode(w, r, answer)
	}
}

// writeNode answers a plain read of a short value.
func writeNode(w http.ResponseWriter, r *http.Request, answer cluster.Answer) {
	// The event of a read is not shared with watchers, so a pooled buffer will do.
	buf := takeBuffer()
	defer buf.release()
	buf.b = slices.Grow(buf.b, sizeHint(answer.Event.Node))
	buf.b = appendEvent(buf.b, answer.Event)
	writeAnswer(w, r, http.StatusOK, answer, buf.b)
}

// get reads a node for a GET, a count or a search. The caller closes the answer's Tree.
func (s *Server) get(r *http.Request, key store.Key, p *params) (cluster.Answer, error) {
	if after := p.read.after; !after.IsRoot() && !key.Contains(after) {
		return cluster.Answer{}, reply.NewV2Error(v2code.InvalidField, `"after" must be a whole key below `+key.String())
	}
	if err := s.awaitIndex(r, key, &p.read); err != nil {
		return cluster.Answer{}, err
	}
	if p.quorum {
		defer clientconn.CancelOnDisconnect(r)()
	}
	return s.backend.Get(r.Context(), cluster.Read{
		Key:       key,
		Recursive: p.recursive,
		Quorum:    p.quorum && r.Method != http.MethodHead, // docs/internals/v2-contract.md §1.2
		Seen:      p.seen,
		At:        p.read.atIndex,
	})
}

// awaitIndex waits for minIndex, if the request has one.
func (s *Server) awaitIndex(r *http.Request, key store.Key, o *readOptions) error {
	if o.minIndex == 0 {
		return nil
	}
	defer clientconn.CancelOnDisconnect(r)()
	ctx, cancel := s.untilClose(r)
	defer cancel()
	return s.backend.WaitIndex(ctx, key, o.minIndex, min(o.timeout, maxIndexWait))
}

// closeTree releases the tree of an answer, if it has one.
func closeTree(a cluster.Answer) {
	if a.Tree != nil {
		a.Tree.Close()
	}
}
