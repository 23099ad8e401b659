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

// maxAuditText bounds the texts of an entry that a client chooses freely.
const maxAuditText = 512

// auditWriter is a request that is being recorded. It wraps the response to see the
// status. Its set methods do nothing on nil, which is a request without audit.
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
			Address: r.RemoteAddr, ForwardedFor: clip(forwardedFor(r), maxAuditText),
			Method: clip(r.Method, maxAuditText), Path: clip(routePath(r.URL.Path), maxAuditText),
			Status: http.StatusOK, Outcome: "aborted", // if the handler panics
		}}
		if a.entry.Path == keysPrefix { // also if it is refused before the backend hears of it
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

// servedAgain reports whether the answer is thrown away because package longpoll
// hands the request on to net/http.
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
