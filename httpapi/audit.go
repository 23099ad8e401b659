package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// maxAuditText is the longest client-supplied field of an audit entry, in bytes.
const maxAuditText = 512

// auditWriter collects the audit entry of a request, and wraps the response to capture its status.
// It is nil for a request that is not audited; the set methods then do nothing.
type auditWriter struct {
	http.ResponseWriter
	entry audit.Entry
}

type auditKey struct{}

func auditOf(ctx context.Context) *auditWriter {
	a, _ := ctx.Value(auditKey{}).(*auditWriter)
	return a
}

// auditRequests records every request to a route that is not public, whether
// auth is enabled or not.
func (s *Server) auditRequests(next http.Handler) http.Handler {
	if s.config.Audit == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if accessOf(r) == public {
			next.ServeHTTP(w, r)
			return
		}
		a := &auditWriter{ResponseWriter: w, entry: audit.Entry{
			Time: time.Now().UTC(), RequestID: httpserver.RequestID(w, r),
			Certificate: certificateName(r), Address: r.RemoteAddr, ForwardedFor: clip(forwardedFor(r), maxAuditText),
			Method: clip(r.Method, maxAuditText), Path: clip(routePath(r.URL.Path), maxAuditText),
			Status: http.StatusOK, Outcome: "aborted", // if the handler panics
		}}
		if a.entry.Path == keysPrefix { // the request may be refused before it reaches the backend
			a.setKey(parseKey(r.URL.Path))
		}
		defer func() {
			if !servedAgain(w) {
				s.config.Audit.Record(&a.entry)
			}
		}()
		next.ServeHTTP(a, r.WithContext(context.WithValue(r.Context(), auditKey{}, a)))
		a.entry.Outcome = outcomeOf(a.entry.Status)
		a.entry.Index, _ = strconv.ParseUint(w.Header().Get(headerIndex), 10, 64) // 0 if there is none
	})
}

// servedAgain reports whether w belongs to a discarded trial of package longpoll. net/http then
// serves the request a second time.
func servedAgain(w http.ResponseWriter) bool {
	for {
		switch t := w.(type) {
		case interface{ Discarded() bool }:
			return t.Discarded()
		case interface{ Unwrap() http.ResponseWriter }:
			w = t.Unwrap()
		default:
			return false
		}
	}
}

func outcomeOf(status int) string {
	switch {
	case status < http.StatusBadRequest:
		return "ok"
	case status == http.StatusUnauthorized:
		return "denied"
	case status < http.StatusInternalServerError:
		return "refused"
	}
	return "failed"
}

func clip(text string, limit int) string { return text[:min(len(text), limit)] }

func (a *auditWriter) setUser(name string) {
	if a != nil {
		a.entry.User = name
	}
}

func (a *auditWriter) setClaimedUser(name string) {
	if a != nil {
		a.entry.ClaimedUser = name
	}
}

func (a *auditWriter) setChange(c *audit.Change) {
	if a != nil {
		a.entry.Change = c
	}
}

func (a *auditWriter) setKey(k store.Key) {
	if a != nil {
		a.entry.Key = clip(k.String(), store.MaxKeyBytes)
	}
}

func (a *auditWriter) setBatch(ops []store.Command) {
	if a == nil {
		return
	}
	for i := range ops {
		a.entry.Keys = append(a.entry.Keys, ops[i].Key.String())
	}
}

// WriteHeader implements http.ResponseWriter.
func (a *auditWriter) WriteHeader(status int) {
	a.entry.Status = status
	a.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController and package longpoll reach the connection.
func (a *auditWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }
