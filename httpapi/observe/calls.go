package observe

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/attribute"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

const (
	callDurations = "witan_grpc_call_duration_seconds"
	callsStarted  = "witan_grpc_calls_started_total"
	callBytesIn   = "witan_grpc_received_bytes_total"
	callBytesOut  = "witan_grpc_sent_bytes_total"
)

// callMetrics counts gRPC calls by method, and their bytes.
type callMetrics struct {
	durations      *prometheus.HistogramVec
	started        *prometheus.CounterVec
	received, sent prometheus.Counter
	series         []callSeries // by Route.Index
}

// callSeries finds the series of one method without a lock. Each is made at its first use.
type callSeries struct {
	started   atomic.Pointer[prometheus.Counter]
	durations [codes.Unauthenticated + 1]atomic.Pointer[prometheus.Observer] // by code
}

func newCallMetrics(registry *prometheus.Registry) *callMetrics {
	m := &callMetrics{
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: callDurations, Help: "Time from the head of a gRPC call to its end. Lock and Campaign count as 0.", Buckets: durationBuckets,
		}, []string{"grpc_type", "grpc_service", "grpc_method", "grpc_code"}),
		started: prometheus.NewCounterVec(prometheus.CounterOpts{Name: callsStarted, Help: "gRPC calls that have begun."},
			[]string{"grpc_type", "grpc_service", "grpc_method"}),
		received: prometheus.NewCounter(prometheus.CounterOpts{Name: callBytesIn, Help: "Bytes read from the connections of gRPC clients."}),
		sent:     prometheus.NewCounter(prometheus.CounterOpts{Name: callBytesOut, Help: "Bytes written to the connections of gRPC clients."}),
		series:   make([]callSeries, len(route.Table)),
	}
	registry.MustRegister(m.durations, m.started, m.received, m.sent)
	// etcd's dashboard shows these methods, and would say "no data" where the value is 0.
	for _, method := range []string{"KV/Range", "Watch/Watch", "Lease/LeaseKeepAlive"} {
		m.startedOf(route.OfCall("/etcdserverpb." + method))
	}
	return m
}

// callLabels returns the type, service and name of a method.
func callLabels(rt *route.Route) []string {
	service, method, known := strings.Cut(strings.TrimPrefix(rt.Pattern, "/"), "/")
	if !known {
		service, method = route.Other, route.Other
	}
	kind := "unary"
	if rt.Streams {
		kind = "bidi_stream"
	} else if rt.StreamsResponses {
		kind = "server_stream"
	}
	return []string{kind, service, method}
}

func (m *callMetrics) startedOf(rt *route.Route) prometheus.Counter {
	slot := &m.series[rt.Index].started
	if slot.Load() == nil {
		m.durationsOf(rt, codes.OK) // open streams are those started less those ended, which needs both series
		slot.Store(new(m.started.WithLabelValues(callLabels(rt)...)))
	}
	return *slot.Load()
}

func (m *callMetrics) durationsOf(rt *route.Route, code codes.Code) prometheus.Observer {
	if code > codes.Unauthenticated { // a gateway passes on whatever it gets
		code = codes.Unknown
	}
	slot := &m.series[rt.Index].durations[code]
	if slot.Load() == nil {
		slot.Store(new(m.durations.WithLabelValues(append(callLabels(rt), code.String())...)))
	}
	return *slot.Load()
}

// observe counts a call that has ended.
func (m *callMetrics) observe(rt *route.Route, code codes.Code, took time.Duration) {
	if waitsForClients(rt) {
		took = 0
	}
	m.durationsOf(rt, code).Observe(took.Seconds())
}

// waitsForClients reports whether a method is unary, and lasts as long as other clients like. Alerts take
// the time of every unary call for latency.
func waitsForClients(rt *route.Route) bool {
	return rt.Waits != route.Never && !rt.Streams && !rt.StreamsResponses
}

// isCallersFault reports whether a code that stands for the status 500 is no failure of the server. As in etcd, these
// methods use Unknown for results such as "election: no leader". The method decides and not the text, because a gateway
// does not read the responses that it forwards.
func isCallersFault(rt *route.Route, code codes.Code) bool {
	if code != codes.Unknown {
		return false
	}
	return strings.HasPrefix(rt.Pattern, "/v3electionpb.") || strings.HasPrefix(rt.Pattern, "/v3lockpb.") ||
		rt.Pattern == "/etcdserverpb.Auth/Authenticate"
}

// ObserveCallBytes counts the bytes of a read from, or a write to, the connection of a gRPC client.
func (o *Observer) ObserveCallBytes(received, sent int) {
	if received > 0 {
		o.calls.received.Add(float64(received))
	}
	if sent > 0 {
		o.calls.sent.Add(float64(sent))
	}
}

// caller is a gRPC call.
type caller interface {
	Context() context.Context
	SetContext(context.Context)
	SetHeader(metadata.MD) error

	// Request describes the call. All its results share their header.
	Request() *http.Request
}

// ObserveCall is Wrap for a gRPC call, which serve handles. That counts as a POST, or a watch if it waits
// without a bound, with the HTTP status that stands for its code.
func (o *Observer) ObserveCall(rt *route.Route, c caller, serve func() (code codes.Code, bytes int)) {
	rec := recorder{route: rt.Label, method: post, logged: o.logsRequests()}
	if rt.Waits != route.Never {
		rec.method = Watch
	}
	var r *http.Request
	if rec.logged || o.config.Tracer != nil {
		r = c.Request()
		rec.id = httpserver.RequestID(reply.Discard{}, r)
		_ = c.SetHeader(metadata.Pairs(httpserver.HeaderRequestID, rec.id)) // nothing has been sent yet
		if o.config.Tracer != nil && !rt.Exempt {
			c.SetContext(o.startSpan(&rec, r, reply.Discard{}, spanName(rt)).Context())
		}
	}
	o.calls.startedOf(rt).Inc()
	start := time.Since(o.epoch)
	code, bytes := serve()
	took := time.Since(o.epoch) - start
	rec.status, rec.bytes, rec.code = reply.HTTPStatusOf(code), bytes, code.String()
	rec.callersFault = isCallersFault(rt, code)
	o.calls.observe(rt, code, took)
	if rec.span != nil {
		rec.span.SetAttributes(attribute.String("rpc.system", "grpc"), attribute.Int("rpc.grpc.status_code", int(code)))
	}
	o.record(&rec, r, took)
}

func spanName(rt *route.Route) string {
	if rt.Pattern == "" {
		return rt.Label
	}
	return rt.Pattern[1:]
}
