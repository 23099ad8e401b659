package v2api

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/timeindex"
)

// maxIndexWait is the longest wait for minIndex, whatever the client allows.
const maxIndexWait = time.Minute

// read serves a GET or HEAD of a key, in the form that its options and its size call for.
func (s *Server) read(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	l := listing{server: s, w: w, r: r, options: p.read}
	l.serve(func() error { return l.read(key, p) })
}

// read makes one attempt at the response.
func (l *listing) read(key store.Key, p *params) (err error) {
	w, r := l.w, l.r
	if l.result, err = l.server.get(w, r, key, p); err != nil {
		return err
	}
	node := l.result.Event.Node
	countsDown := node.HasTTL && !node.Dir && !p.read.raw
	if countsDown {
		w.Header()["Cache-Control"] = noStore
	}
	switch {
	case p.read.raw:
		return l.writeRaw()
	case !p.read.count && !countsDown && isNotModified(r, node):
		writeEmpty(w, http.StatusNotModified, l.result)
	case l.result.Tree != nil || len(node.Value) > longValue || p.read != readOptions{base64: p.read.base64, maxStale: p.read.maxStale, anyAge: p.read.anyAge}:
		return l.write()
	default:
		writeNode(w, r, l.result, p.read.base64)
	}
	return nil
}

// writeNode responds to a plain read of a short value.
func writeNode(w http.ResponseWriter, r *http.Request, result cluster.Answer, base64 bool) {
	// The event of a read is not shared with watchers, so a pooled buffer will do.
	buf := takeBuffer()
	defer buf.release()
	buf.b = slices.Grow(buf.b, sizeHint(result.Event.Node))
	buf.b = appendEventAs(buf.b, result.Event, base64)
	writeResponse(w, r, http.StatusOK, result, buf.b)
}

// get reads a node for a GET, a count or a search. The caller closes the result's Tree.
func (s *Server) get(w http.ResponseWriter, r *http.Request, key store.Key, p *params) (cluster.Answer, error) {
	if after := p.read.after; !after.IsRoot() && !key.Contains(after) {
		return cluster.Answer{}, reply.NewV2Error(apierror.V2InvalidField, `"after" must be a whole key below `+key.String())
	}
	if err := s.awaitCopy(r, key, &p.read); err != nil {
		return cluster.Answer{}, err
	}
	var when *timeindex.Query
	if p.read.atTime != "" {
		now := s.config.Now()
		at, err := timefmt.Parse(p.read.atTime, now, time.UTC)
		if err != nil {
			return cluster.Answer{}, reply.NewV2Error(apierror.V2InvalidField, `invalid value for "atTime": `+err.Error())
		}
		when = &timeindex.Query{At: at, Now: now}
	}
	if p.quorum || when != nil {
		defer clientconn.CancelOnDisconnect(r)()
	}
	result, err := s.getRecent(r, &p.read, cluster.Read{
		Key:       key,
		Recursive: p.recursive,
		Quorum:    p.quorum && r.Method != http.MethodHead, // docs/internals/v2-contract.md §1.2
		Seen:      p.seen,
		At:        p.read.atIndex,
		Time:      when,
		Partial:   p.read.partial,
	})
	if result.Tree != nil {
		setUnknown(w.Header(), result.Tree.Gaps())
	}
	e, rejected := errors.AsType[*store.Error](err)
	if when != nil && (err == nil || rejected && (e.Code == store.CodeKeyNotFound || e.Code == store.CodeNotDir)) {
		w.Header().Set(timefmt.Header, timefmt.Format(when.At, time.UTC))
	}
	return result, err
}

// getRecent is backend.Get, except that a plain read of a copy beyond the stale limit becomes a quorum read. That fails
// only after the request timeout, which is intended: Patroni's client leaves a slow member, but not one that refuses.
func (s *Server) getRecent(r *http.Request, o *readOptions, read cluster.Read) (cluster.Answer, error) {
	isPlain := !read.Quorum && read.At == 0 && read.Time == nil
	if !isPlain || !o.hasDefaultAge() || !s.staleLimit.Exceeded() {
		return s.backend.Get(r.Context(), read)
	}
	defer clientconn.CancelOnDisconnect(r)()
	read.Quorum = true
	result, err := s.backend.Get(r.Context(), read)
	if errors.Is(err, cluster.ErrTimeout) {
		return result, s.staleLimit.Err()
	}
	return result, err
}

// setUnknown names the keys at or below which a listing of the past may lack nodes, and why.
func setUnknown(h http.Header, gaps []changelist.Gap) {
	var names, causes []string
	for _, gap := range gaps {
		names, causes = append(names, rest.EscapeParameter(cmp.Or(gap.Path, "/"))), append(causes, gap.Cause.String())
	}
	if names != nil {
		h.Set("X-Witan-Unknown", strings.Join(names, ","))
		h.Set("X-Witan-Unknown-Causes", strings.Join(causes, ","))
	}
}

// awaitCopy returns when the member's copy satisfies maxStale and minIndex, if the request has them.
func (s *Server) awaitCopy(r *http.Request, key store.Key, o *readOptions) error {
	if o.maxStale > 0 {
		if _, err := s.fresh.Require(r.Context(), o.maxStale); err != nil {
			return err
		}
	}
	return s.awaitIndex(r, key, o)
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

// closeTree releases the tree of a result, if it has one.
func closeTree(a cluster.Answer) {
	if a.Tree != nil {
		a.Tree.Close()
	}
}
