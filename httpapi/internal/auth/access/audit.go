package access

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/store"
)

// maxAuditText is the longest client-supplied field of an audit entry, in bytes.
const maxAuditText = 512

// headerPoll marks the requests of a client that reads the same again and again, such as the console.
const headerPoll = "X-Witan-Poll"

// Record collects the audit entry of a request, and wraps the response to capture its status.
// It is nil for a request that is not audited; the methods that set fields then do nothing.
type Record struct {
	http.ResponseWriter
	log    *audit.Log
	entry  audit.Entry
	code   codes.Code // of a call of the v3 API
	denied bool       // the call was rejected for its credentials, whatever its code
	polled bool       // the request has headerPoll
	moved  bool       // a Postponed writes the entry
}

type auditKey struct{}

// RecordOf returns the Record of a request, or nil.
func RecordOf(ctx context.Context) *Record {
	a, _ := ctx.Value(auditKey{}).(*Record)
	return a
}

// WithoutRecord returns a context for a step of a request that must not replace what its Record says.
func WithoutRecord(ctx context.Context) context.Context {
	return context.WithValue(ctx, auditKey{}, nil)
}

// Audit returns a handler that records the requests to next, whether auth is enabled or not. For
// route.Public, and without an audit log, it is next itself.
func (g *Guard) Audit(need route.Access, next http.Handler) http.Handler {
	if g.config.Audit == nil || need == route.Public {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a := g.newRecord(w, r)
		if key, ok := route.KeyPath(r.URL.Path); ok { // the request may be rejected before it reaches the backend
			a.SetKey(store.ParseKey(key))
		} else if key, ok := route.V3Key(r.URL.Path); ok {
			if key == "" {
				key, _ = httpserver.Parameter(r.URL.RawQuery, "key")
			}
			a.SetRange([]byte(key), nil)
		}
		defer a.finish()
		next.ServeHTTP(a, r.WithContext(context.WithValue(r.Context(), auditKey{}, a)))
		a.noteResponse()
	})
}

// noteResponse records the response, which must be complete.
func (a *Record) noteResponse() {
	a.setOutcome()
	a.entry.Index, _ = strconv.ParseUint(a.Header().Get(reply.HeaderIndex), 10, 64) // 0 if there is none
}

func (g *Guard) newRecord(w http.ResponseWriter, r *http.Request) *Record {
	return &Record{ResponseWriter: w, log: g.config.Audit, polled: r.Header.Get(headerPoll) == "true", entry: audit.Entry{
		Time: time.Now().UTC(), RequestID: httpserver.RequestID(w, r),
		Certificate: certificateName(r), Address: r.RemoteAddr, ForwardedFor: Clip(forwardedFor(r)),
		Method: Clip(r.Method), Path: Clip(route.Path(r.URL.Path)),
		Status: http.StatusOK, Outcome: "aborted", // if the handler panics
	}}
}

func (a *Record) finish() {
	if !a.moved {
		record(a.log, &a.entry, a.polled)
	}
}

// record adds e to the log. Whatever the client says, only a successful read can be counted as the repeat of a poll.
func record(log *audit.Log, e *audit.Entry, polled bool) {
	if polled && e.Outcome == "ok" && (e.Method == http.MethodGet || route.OfCall(route.Named(e.Path).Call).Effect == route.Reads) {
		log.RecordPoll(e)
	} else {
		log.Record(e)
	}
}

// setOutcome sums up the response. A gRPC code goes first: a stream over HTTP/1 has sent its status long
// before it ends.
func (a *Record) setOutcome() {
	switch {
	case a.code == codes.OK:
		a.entry.Outcome = outcomeOf(a.entry.Status)
	case a.code == codes.Canceled:
		a.entry.Outcome = "aborted"
	case a.denied || a.code == codes.PermissionDenied || a.code == codes.Unauthenticated:
		a.entry.Outcome = "denied"
	default:
		a.entry.Outcome = outcomeOf(reply.HTTPStatusOf(a.code))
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

// Clip shortens a text of the client for an audit entry or a log line.
func Clip(text string) string { return clip(text, maxAuditText) }

func clip(text string, limit int) string { return text[:min(len(text), limit)] }

// SetUser records the verified user.
func (a *Record) SetUser(name string) {
	if a != nil {
		a.entry.User = name
	}
}

func (a *Record) setClaimedUser(name string) {
	if a != nil {
		a.entry.ClaimedUser = name
	}
}

// SetChange records a change of members, users or roles.
func (a *Record) SetChange(c *audit.Change) {
	if a != nil {
		a.entry.Change = c
	}
}

// SetKey records the key that is read or written.
func (a *Record) SetKey(k store.Key) {
	if a != nil {
		a.entry.Key = clip(k.String(), store.MaxKeyBytes)
	}
}

// SetBatch records the keys of a batch.
func (a *Record) SetBatch(ops []store.Command) {
	if a == nil {
		return
	}
	for i := range ops {
		a.entry.Keys = append(a.entry.Keys, ops[i].Key.String())
	}
}

// WriteHeader implements http.ResponseWriter.
func (a *Record) WriteHeader(status int) {
	a.entry.Status = status
	a.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController and package longpoll reach the connection.
func (a *Record) Unwrap() http.ResponseWriter { return a.ResponseWriter }
