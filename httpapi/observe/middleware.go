package observe

import (
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

const (
	// statusClientGone is recorded, as nginx does, for a request that failed
	// because its client left. It is never sent.
	statusClientGone = 499

	// maxLogged is how many bytes of a text from the client go into a log line or a span.
	maxLogged = 1024
)

// Wrap returns a handler that counts, logs and traces the requests that next serves.
func (o *Observer) Wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := recorders.Get().(*recorder)
		rec.ResponseWriter, rec.route, rec.method = w, route.LabelOf(r), methodOf(r.Method)
		rec.logged = o.logsRequests()
		if rec.logged || r.Header[httpserver.HeaderRequestID] != nil {
			rec.id = httpserver.RequestID(w, r)
		}
		if o.config.Tracer != nil && !route.Of(r).Exempt { // probes and scrapes are not traced
			r = o.startSpan(rec, r, w, rec.method.String()+" "+rec.route)
		}
		if strings.HasPrefix(rec.route, "/v3/") {
			rec.beginCall(r, o.httpCalls)
		}
		start := time.Since(o.epoch)
		defer o.finish(rec, r, start) // also if next aborts with a panic
		next.ServeHTTP(rec, r)
		if rec.status == 0 {
			rec.status = http.StatusOK
		}
	})
}

func (o *Observer) logsRequests() bool {
	return o.config.AccessLog || o.level.Sample(zerolog.DebugLevel) && o.log.Debug().Enabled() //nolint:zerologlint // nothing is logged here
}

// finish records a request and releases rec.
func (o *Observer) finish(rec *recorder, r *http.Request, start time.Duration) {
	defer rec.release()
	took := time.Since(o.epoch) - start
	if rec.status == 0 {
		rec.status = http.StatusInternalServerError
	}
	if rec.status >= http.StatusInternalServerError && clientconn.Gone(r) {
		rec.status = statusClientGone
	}
	if rec.call.method != nil {
		rec.endCall(r, took)
	}
	o.record(rec, r, took)
}

// record counts a request that has ended, logs it, and ends its span. r is needed only for the log.
func (o *Observer) record(rec *recorder, r *http.Request, took time.Duration) {
	counted := rec.status
	if rec.callersFault {
		counted = http.StatusBadRequest
	}
	o.requests.observe(rec.route, rec.method, counted, took)
	if rec.logged {
		o.logRequest(rec, r, took)
	}
	if rec.span != nil {
		rec.endSpan()
	}
}

// SetMethod makes the request that w responds to count under m. It does nothing for
// a request that has not passed Wrap.
func SetMethod(w http.ResponseWriter, m Method) {
	for {
		switch t := w.(type) {
		case *recorder:
			t.method = m
			return
		case interface{ Unwrap() http.ResponseWriter }:
			w = t.Unwrap()
		default:
			return
		}
	}
}

// recorder is a ResponseWriter that records the status and size of a response. It is pooled, and
// must not be used after the handler returns.
type recorder struct {
	http.ResponseWriter
	route  string
	method Method
	status int // 0 until the response begins
	bytes  int
	id     string
	code   string // of a gRPC call
	call   httpCall
	logged bool
	span   trace.Span // nil if the request is not traced

	callersFault bool // the status is 500 only as in etcd; see isCallersFault
}

var recorders = sync.Pool{New: func() any { return new(recorder) }}

func (rec *recorder) release() {
	*rec = recorder{}
	recorders.Put(rec)
}

func (rec *recorder) WriteHeader(status int) {
	if rec.status < http.StatusOK {
		rec.status = status
	}
	rec.ResponseWriter.WriteHeader(status)
}

func (rec *recorder) Write(p []byte) (int, error) {
	n, err := rec.ResponseWriter.Write(p)
	rec.bytes += n
	if rec.call.method != nil {
		rec.call.metrics.sent.Add(float64(n))
	}
	return n, err
}

// Unwrap lets http.ResponseController flush, hijack and set deadlines.
func (rec *recorder) Unwrap() http.ResponseWriter { return rec.ResponseWriter }

// logRequest writes a line of the access log. The query is left out: it may hold a value.
func (o *Observer) logRequest(rec *recorder, r *http.Request, took time.Duration) {
	fields := func(line *zerolog.Event) {
		line.Str("component", "access").Str("requestId", rec.id).
			Str("method", truncate(r.Method)).Str("path", truncate(r.URL.Path)).Str("client", r.RemoteAddr).
			Int("status", rec.status).Int("bytes", rec.bytes).Dur("took", took)
		if rec.code != "" {
			line.Str("code", rec.code)
		}
		if rec.method == Watch {
			line.Bool("watch", true)
		}
		if rec.span != nil {
			line.Stringer("traceId", rec.span.SpanContext().TraceID())
		}
	}
	if o.config.AccessLog {
		o.always.Info().Func(fields).Msg("request")
	} else {
		o.log.Debug().Func(fields).Msg("request")
	}
}

func truncate(s string) string {
	if len(s) > maxLogged {
		return s[:maxLogged] + "..."
	}
	return s
}
