package reply

import (
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// MemoryRetry is the RetryAfter of a request that is rejected for lack of memory or disk space.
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

// shapes has each kind of rejection as each API shows it. What the client did not cause has code 300
// in v2, as in etcd: v2 clients try another member on any 5xx.
var shapes = [apierror.Kinds]struct {
	status int
	v2     apierror.V2Code
	grpc   int
}{
	apierror.Internal:        {http.StatusInternalServerError, apierror.V2RaftInternal, grpcInternal},
	apierror.Invalid:         {http.StatusBadRequest, apierror.V2InvalidField, grpcInvalidArgument},
	apierror.Malformed:       {http.StatusBadRequest, apierror.V2InvalidForm, grpcInvalidArgument},
	apierror.TooLarge:        {http.StatusRequestEntityTooLarge, apierror.V2InvalidForm, grpcResourceExhausted},
	apierror.TooSlow:         {http.StatusRequestTimeout, apierror.V2InvalidField, grpcDeadlineExceeded},
	apierror.UnknownEncoding: {http.StatusUnsupportedMediaType, apierror.V2InvalidField, grpcUnimplemented},
	apierror.WrongHost:       {http.StatusMisdirectedRequest, apierror.V2InvalidField, grpcUnavailable},
	apierror.Unimplemented:   {http.StatusNotImplemented, apierror.V2InvalidField, grpcUnimplemented},
	apierror.Denied:          {http.StatusUnauthorized, apierror.V2Unauthorized, grpcPermissionDenied},
	apierror.Forbidden:       {http.StatusForbidden, apierror.V2Unauthorized, grpcPermissionDenied},
	apierror.TooManyLogins:   {http.StatusTooManyRequests, apierror.V2Unauthorized, grpcUnavailable},
	apierror.TooManyRequests: {http.StatusTooManyRequests, apierror.V2RaftInternal, grpcUnavailable},
	apierror.Unavailable:     {http.StatusServiceUnavailable, apierror.V2RaftInternal, grpcUnavailable},
	apierror.Timeout:         {http.StatusGatewayTimeout, apierror.V2RaftInternal, grpcDeadlineExceeded},
	apierror.Unreachable:     {http.StatusBadGateway, apierror.V2RaftInternal, grpcUnavailable},
	apierror.Loop:            {http.StatusLoopDetected, apierror.V2RaftInternal, grpcUnavailable},
}

// Reject responds with e: below /v3 in the error format of that API, and otherwise in that of /v2/keys.
func Reject(w http.ResponseWriter, r *http.Request, e *apierror.Error) {
	if route.Of(r).V3 {
		V3(e).Write(w)
	} else {
		V2(e).Write(w)
	}
}

// RejectWithMessage is Reject with the error format of Message.
func RejectWithMessage(w http.ResponseWriter, r *http.Request, e *apierror.Error) {
	if route.Of(r).V3 {
		Reject(w, r, e)
		return
	}
	SetRetryAfter(w.Header(), e.RetryAfter)
	Message(w, shapes[e.Kind].status, e.Cause)
}

// V2 returns e as an error of the v2 API.
func V2(e *apierror.Error) *V2Error {
	return &V2Error{Status: shapes[e.Kind].status, Code: shapes[e.Kind].v2, Cause: e.Cause, RetryAfter: e.RetryAfter}
}

// SetRetryAfter sets Retry-After, unless after is 0.
func SetRetryAfter(h http.Header, after time.Duration) {
	if after > 0 {
		h[HeaderRetryAfter] = []string{strconv.Itoa(int(after / time.Second))}
	}
}
