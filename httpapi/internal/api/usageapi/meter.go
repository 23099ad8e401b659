package usageapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/internal/usage"
	"github.com/witan-kv/witan/internal/util/loglimit"
	"github.com/witan-kv/witan/store"
)

// Meter measures requests for its Monitor, and logs the slow requests of v2. Package v3api logs
// those of v3, and counts v3's watches and other waits. A Meter is safe for concurrent use.
type Meter struct {
	Monitor sampling.Monitor

	slow  time.Duration // 0 means no warnings
	epoch time.Time     // a time since then needs only the monotonic clock
	log   zerolog.Logger
	lines loglimit.Slow
}

// NewMeter returns a Meter that warns of requests above slow.
func NewMeter(slow time.Duration, log zerolog.Logger) *Meter {
	return &Meter{slow: slow, epoch: time.Now(), log: log}
}

// Calls returns a handler that measures the gRPC calls to next.
func (m *Meter) Calls(next grpcserver.Handler) grpcserver.Handler {
	return func(c *grpcserver.Call) error {
		if !m.Monitor.Active() || c.Route.Waits != route.Never {
			return next(c)
		}
		q := &sampling.Request{Source: sampling.Source{Address: access.AddressOf(access.RequestOf(c.Context())), Operation: sampling.Operation(c.Route.Pattern)}}
		c.SetContext(sampling.WithRequest(c.Context(), q))
		defer m.count(q, time.Now(), !c.Route.Backup)
		err := next(c)
		q.Bytes += c.Sent()
		return err
	}
}

// Requests returns a handler that measures the requests to next. It must run after Guard.Authorize.
func (m *Meter) Requests(rt *route.Route, method string, next http.Handler) http.Handler {
	if rt.Exempt || rt.Console || rt.Pattern == route.Traffic || route.OfCall(rt.Call).Waits != route.Never {
		return next
	}
	operation := cmp.Or(method, route.Other) + " " + cmp.Or(rt.Label, route.Other)
	logged := m.slow > 0 && rt.Read == route.ByKey && rt.Pattern != route.Usage
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		waits := rt.Waits != route.Never && httpserver.IsWatch(r)
		if logged && !waits {
			began := time.Since(m.epoch)
			defer m.logIfSlow(r, operation, began)
		}
		switch {
		case waits && !rt.V3:
			q := &sampling.Request{ResponseWriter: w, Watch: m.Monitor.Watch(sourceOf(r, operation))}
			defer func() { q.Watch.Close() }() // nil if package longpoll has taken it
			w = q
		case !waits && m.Monitor.Active():
			q := &sampling.Request{ResponseWriter: w, Source: sourceOf(r, operation), Bytes: len(r.URL.RawQuery) + len(httpserver.ReceivedBody(r))}
			defer m.count(q, time.Now(), !rt.Backup && !awaitsIndex(r))
			if w = q; rt.V3 {
				r = r.WithContext(sampling.WithRequest(r.Context(), q))
			}
		}
		next.ServeHTTP(w, r)
	})
}

func (m *Meter) count(q *sampling.Request, began time.Time, timed bool) {
	c := sampling.Counts{Requests: 1, Bytes: int64(q.Bytes)}
	if timed {
		c.Seconds = time.Since(began).Seconds()
	}
	m.Monitor.Add(q.Source, c)
}

func (m *Meter) logIfSlow(r *http.Request, operation string, began time.Duration) {
	took := time.Since(m.epoch) - began
	if took <= m.slow || awaitsIndex(r) {
		return
	}
	if omitted, log := m.lines.Add(took); log {
		m.log.Warn().Str("method", operation).Str("client", r.RemoteAddr).Str("address", access.AddressOf(r)).Str("user", access.UserOf(r.Context())).
			Str("prefix", sampling.LogPrefix(keyOf(r))).Stringer("took", took).Uint("omitted", omitted).Msg("a v2 request was slow")
	}
}

// awaitsIndex reports whether r may wait for a write of another client.
func awaitsIndex(r *http.Request) bool {
	_, given := httpserver.Parameter(r.URL.RawQuery, "minIndex")
	return given
}

func sourceOf(r *http.Request, operation string) sampling.Source {
	return sampling.Source{User: access.UserOf(r.Context()), Address: access.AddressOf(r), Operation: operation, Prefix: keyOf(r)}
}

// batchKey finds the first key of a batch without decoding its values. It cannot match in a value, where quotes are escaped.
var batchKey = regexp.MustCompile(`"key"\s*:\s*("(?:[^"\\]|\\.)*")`)

// keyOf returns the key of v2 that r is about, or "".
func keyOf(r *http.Request) (key string) {
	switch rt := route.Of(r); rt.Label {
	case route.Keys:
		key, _ = route.KeyPath(r.URL.Path)
	case route.History, route.Changes, route.Undo, route.Forget, route.Settings:
		key = route.Rest(r)
	case "/v2/events", "/v2/search", route.Usage:
		key, _ = httpserver.Parameter(r.URL.RawQuery, "prefix")
	case "/v2/batch":
		if match := batchKey.FindSubmatch(httpserver.ReceivedBody(r)); match != nil {
			_ = json.Unmarshal(match[1], &key) // the handler reports a mistake
		}
	case route.Services, route.Locks, route.Elections, route.Barriers, route.Queues, route.Topics:
		// The keys of /v2/locks/NAME are below /locks/NAME/.
		return usage.Cut(strings.TrimPrefix(route.Path(r.URL.Path), "/v2")+"/", "/", 2)
	default:
		return ""
	}
	return store.ParseKey(key).String()
}
