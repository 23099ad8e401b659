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

const callDurations = "witan_grpc_call_duration_seconds"

// callMetrics is the histogram of gRPC calls by method, with its series by Route.Index and code.
type callMetrics struct {
	durations *prometheus.HistogramVec
	series    [][codes.Unauthenticated + 1]atomic.Pointer[prometheus.Observer]
}

func newCallMetrics() *callMetrics {
	return &callMetrics{
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: callDurations, Help: "Time from the head of a gRPC call to its end.", Buckets: durationBuckets,
		}, []string{"grpc_type", "grpc_service", "grpc_method", "grpc_code"}),
		series: make([][codes.Unauthenticated + 1]atomic.Pointer[prometheus.Observer], len(route.Table)),
	}
}

func (m *callMetrics) observe(rt *route.Route, code codes.Code, took time.Duration) {
	if code > codes.Unauthenticated { // a gateway passes on whatever it gets
		code = codes.Unknown
	}
	slot := &m.series[rt.Index][code]
	if slot.Load() == nil {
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
		slot.Store(new(m.durations.WithLabelValues(kind, service, method, code.String())))
	}
	(*slot.Load()).Observe(took.Seconds())
}

// caller is a gRPC call.
type caller interface {
	Context() context.Context
	SetContext(context.Context)
	SetHeader(metadata.MD) error

	// Request describes the call. All its results share their header.
	Request() *http.Request
}

// ObserveCall is Wrap for a gRPC call, which serve answers. That counts as a POST, or a watch if it waits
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
	start := time.Since(o.epoch)
	code, bytes := serve()
	took := time.Since(o.epoch) - start
	rec.status, rec.bytes, rec.code = reply.HTTPStatusOf(code), bytes, code.String()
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
