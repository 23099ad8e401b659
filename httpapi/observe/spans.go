package observe

import (
	"net"
	"net/http"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// startSpan begins the server span of a request, below the client's span if it
// names one. It returns the request with the span in its context and in its
// traceparent header, which a gateway passes on.
func (o *Observer) startSpan(rec *recorder, r *http.Request, w http.ResponseWriter, name string) *http.Request {
	var w3c propagation.TraceContext
	headers := propagation.HeaderCarrier(r.Header)
	ctx, span := o.config.Tracer.Start(w3c.Extract(r.Context(), headers), name, trace.WithSpanKind(trace.SpanKindServer))
	w3c.Inject(ctx, headers)
	if span.IsRecording() {
		rec.span = span
		client, _, _ := net.SplitHostPort(r.RemoteAddr)
		span.SetAttributes(
			attribute.String("http.request.method", truncate(r.Method)),
			attribute.String("http.route", rec.route),
			attribute.String("url.path", truncate(r.URL.Path)),
			attribute.String("client.address", client),
			attribute.String("witan.request_id", httpserver.RequestID(w, r)),
		)
	}
	return r.WithContext(ctx)
}

func (rec *recorder) endSpan() {
	rec.span.SetAttributes(attribute.Int("http.response.status_code", rec.status), attribute.Bool("witan.watch", rec.method == Watch))
	if rec.status >= http.StatusInternalServerError {
		rec.span.SetStatus(codes.Error, "")
	}
	rec.span.End()
}
