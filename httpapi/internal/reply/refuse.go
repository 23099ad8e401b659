package reply

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/refusal"
	"github.com/witan-kv/witan/internal/v2code"
)

// MemoryRetry is the RetryAfter of a request that is refused for lack of memory or disk space.
// Memory is freed soon: a client that does not read is disconnected after the write timeout.
const MemoryRetry = 5 * time.Second

// Status codes of gRPC.
const (
	grpcInvalidArgument   = 3
	grpcDeadlineExceeded  = 4
	grpcPermissionDenied  = 7
	grpcResourceExhausted = 8
	grpcUnimplemented     = 12
	grpcInternal          = 13
	grpcUnavailable       = 14
)

// shapes has each kind of refusal as each API shows it. What the client did not cause has code 300
// in v2, as in etcd: v2 clients try another member on any 5xx.
var shapes = [refusal.Kinds]struct {
	status int
	v2     v2code.Code
	grpc   int
}{
	refusal.Internal:        {http.StatusInternalServerError, v2code.RaftInternal, grpcInternal},
	refusal.Invalid:         {http.StatusBadRequest, v2code.InvalidField, grpcInvalidArgument},
	refusal.Malformed:       {http.StatusBadRequest, v2code.InvalidForm, grpcInvalidArgument},
	refusal.TooLarge:        {http.StatusRequestEntityTooLarge, v2code.InvalidForm, grpcResourceExhausted},
	refusal.TooSlow:         {http.StatusRequestTimeout, v2code.InvalidField, grpcDeadlineExceeded},
	refusal.UnknownEncoding: {http.StatusUnsupportedMediaType, v2code.InvalidField, grpcUnimplemented},
	refusal.WrongHost:       {http.StatusMisdirectedRequest, v2code.InvalidField, grpcUnavailable},
	refusal.Unimplemented:   {http.StatusNotImplemented, v2code.InvalidField, grpcUnimplemented},
	refusal.Denied:          {http.StatusUnauthorized, v2code.Unauthorized, grpcPermissionDenied},
	refusal.Forbidden:       {http.StatusForbidden, v2code.Unauthorized, grpcPermissionDenied},
	refusal.TooManyLogins:   {http.StatusTooManyRequests, v2code.Unauthorized, grpcUnavailable},
	refusal.TooManyRequests: {http.StatusTooManyRequests, v2code.RaftInternal, grpcUnavailable},
	refusal.Unavailable:     {http.StatusServiceUnavailable, v2code.RaftInternal, grpcUnavailable},
	refusal.Timeout:         {http.StatusGatewayTimeout, v2code.RaftInternal, grpcDeadlineExceeded},
	refusal.Unreachable:     {http.StatusBadGateway, v2code.RaftInternal, grpcUnavailable},
	refusal.Loop:            {http.StatusLoopDetected, v2code.RaftInternal, grpcUnavailable},
}

// Refuse responds with e: to a gRPC call with a status, below /v3 in the error format of that API,
// and otherwise in that of /v2/keys.
func Refuse(w http.ResponseWriter, r *http.Request, e *refusal.Error) {
	switch rt := route.Of(r); {
	case rt.V3:
		V3(e).Write(w)
		return
	case rt.Protocol != route.GRPC:
		V2(e).Write(w)
		return
	}
	h := w.Header()
	h.Set(HeaderContentType, "application/grpc")
	h.Set("Grpc-Status", strconv.Itoa(shapes[e.Kind].grpc))
	h.Set("Grpc-Message", url.PathEscape(e.Cause))
	w.WriteHeader(http.StatusOK)
}

// RefuseWithMessage is Refuse with the error format of Message.
func RefuseWithMessage(w http.ResponseWriter, r *http.Request, e *refusal.Error) {
	if rt := route.Of(r); rt.V3 || rt.Protocol == route.GRPC {
		Refuse(w, r, e)
		return
	}
	SetRetryAfter(w.Header(), e.RetryAfter)
	Message(w, shapes[e.Kind].status, e.Cause)
}

// V2 returns e as an error of the v2 API.
func V2(e *refusal.Error) *V2Error {
	return &V2Error{Status: shapes[e.Kind].status, Code: shapes[e.Kind].v2, Cause: e.Cause, RetryAfter: e.RetryAfter}
}

// SetRetryAfter sets Retry-After, unless after is 0.
func SetRetryAfter(h http.Header, after time.Duration) {
	if after > 0 {
		h[HeaderRetryAfter] = []string{strconv.Itoa(int(after / time.Second))}
	}
}
