package observe

import (
	"net/http"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// etcd turns a JSON request into a gRPC call, so its dashboards expect all v3 requests in grpc_server_*.
// This file counts the v3 requests of HTTP/1 for those names. They stay out of witan_grpc_*, because
// released programs add that to witan_http_*.

// httpCall is a request of HTTP/1 that stands for a gRPC call. The zero value is any other request.
type httpCall struct {
	metrics *callMetrics
	method  *route.Route
	code    codes.Code // of the error that was sent
}

// callOf returns the gRPC method that a v3 request stands for, or "".
func callOf(r *http.Request) string {
	switch rt := route.Of(r); {
	case rt.Pattern != route.V3Keys:
		if r.Method == http.MethodPost || rt.Streams && r.Header["Upgrade"] != nil {
			return rt.Call
		}
	case httpserver.IsWatch(r):
		return "/etcdserverpb.Watch/Watch"
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return "/etcdserverpb.KV/Range"
	case r.Method == http.MethodPut:
		return "/etcdserverpb.KV/Put"
	case r.Method == http.MethodDelete:
		return "/etcdserverpb.KV/DeleteRange"
	}
	return ""
}

func (rec *recorder) beginCall(r *http.Request, metrics *callMetrics) {
	if name := callOf(r); name != "" {
		rec.call = httpCall{metrics: metrics, method: route.OfCall(name)}
		metrics.startedOf(rec.call.method).Inc()
	}
}

// RecordCode is called by reply.V3Error.Record.
func (rec *recorder) RecordCode(code int) { rec.call.code = codes.Code(code) }

func (rec *recorder) endCall(r *http.Request, took time.Duration) {
	code := rec.callCode()
	rec.callersFault = rec.status == http.StatusInternalServerError && isCallersFault(rec.call.method, code)
	rec.call.metrics.observe(rec.call.method, code, took)
	if rec.status < http.StatusBadRequest && r.ContentLength > 0 { // a rejected body may never have been sent
		rec.call.metrics.received.Add(float64(r.ContentLength))
	}
}

// callCode returns the code with which the call would have ended over gRPC.
func (rec *recorder) callCode() codes.Code {
	switch {
	case rec.status == statusClientGone:
		return codes.Canceled
	case rec.route == route.V3Keys && (rec.status == http.StatusNotFound || rec.status == http.StatusPreconditionFailed):
		return codes.OK // a missing key and a failed comparison are results in gRPC, and must raise no alert
	case rec.call.code != codes.OK || rec.status < http.StatusBadRequest:
		return rec.call.code
	}
	// A gateway knows only the status of the response that it forwards.
	for code := range codes.Unauthenticated + 1 {
		if reply.HTTPStatusOf(code) == rec.status {
			return code
		}
	}
	if rec.status < http.StatusInternalServerError {
		return codes.InvalidArgument
	}
	return codes.Unknown
}
