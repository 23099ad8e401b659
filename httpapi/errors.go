package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/store"
)

// tooLargeError refuses a parameter that is longer than the server allows.
type tooLargeError struct {
	param       param
	size, limit int
}

func (e *tooLargeError) Error() string {
	return fmt.Sprintf("the %s is %d bytes, more than --max-value-bytes %d allows", paramNames[e.param], e.size, e.limit)
}

// batchTooLargeError refuses a batch, or a value in it, that is longer than the server allows.
type batchTooLargeError struct{ answer *store.Error }

func (e *batchTooLargeError) Error() string { return e.answer.Error() }

// refusal returns a v2 error with a formatted cause.
func refusal(code store.Code, format string, args ...any) *store.Error {
	return &store.Error{Code: code, Cause: fmt.Sprintf(format, args...)}
}

// statusOf maps a v2 error code to its HTTP status (docs/internals/v2-contract.md §3.1).
func statusOf(c store.Code) int {
	switch c {
	case store.CodeKeyNotFound:
		return http.StatusNotFound
	case store.CodeCompareFailed, store.CodeNodeExist:
		return http.StatusPreconditionFailed
	case store.CodeNotFile, store.CodeDirNotEmpty:
		return http.StatusForbidden
	case store.CodeUnauthorized:
		return http.StatusUnauthorized
	case store.CodeRaftInternal:
		return http.StatusInternalServerError
	default:
		return http.StatusBadRequest
	}
}

// writeError responds with err in the error format of /v2/keys.
func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	status, e := s.errorResponse(r, err)
	buf := takeBuffer()
	defer buf.release()
	buf.b = appendError(buf.b, e)
	h := w.Header()
	h[headerIndex] = []string{strconv.FormatUint(e.Index, 10)}
	h[headerContentLength] = []string{strconv.Itoa(len(buf.b))}
	h[headerContentType] = jsonType
	if status == http.StatusServiceUnavailable {
		h[headerRetryAfter] = retryAfter
	}
	w.WriteHeader(status)
	writeBody(w, buf.b)
}

// errorResponse returns the HTTP status and the v2 error for err, and logs unexpected errors.
//
// Every error that the client did not cause has code 300, as in etcd: v2 clients try another member
// on any 5xx. Status 503 promises that the request had no effect.
func (s *Server) errorResponse(r *http.Request, err error) (int, *store.Error) {
	var refused *store.Error
	var large *tooLargeError
	var largeBatch *batchTooLargeError
	switch {
	case errors.As(err, &refused):
		return statusOf(refused.Code), refused
	case errors.As(err, &largeBatch):
		return http.StatusRequestEntityTooLarge, largeBatch.answer
	case errors.As(err, &large):
		return http.StatusRequestEntityTooLarge, &store.Error{Code: store.CodeInvalidForm, Cause: large.Error()}
	case errors.Is(err, cluster.ErrIndexTooHigh):
		return http.StatusBadRequest, &store.Error{Code: store.CodeIndexNaN, Cause: cluster.ErrIndexTooHigh.Error()}
	case errors.Is(err, cluster.ErrIndexNotReached), errors.Is(err, errCountTimeout):
		return http.StatusGatewayTimeout, &store.Error{Code: store.CodeRaftInternal, Cause: err.Error()}
	case errors.Is(err, budget.ErrExhausted):
		return http.StatusServiceUnavailable, &store.Error{Code: store.CodeRaftInternal, Cause: budget.ErrExhausted.Error()}
	case errors.Is(err, cluster.ErrReadOnly):
		return http.StatusServiceUnavailable, &store.Error{Code: store.CodeRaftInternal, Cause: cluster.ErrReadOnly.Error()}
	case errors.Is(err, context.Canceled): // the client is gone
	default:
		s.failures.Warn().Err(err).Str("method", r.Method).Str("path", r.URL.Path).Str("client", r.RemoteAddr).Msg("a request failed")
	}
	return http.StatusInternalServerError, &store.Error{Code: store.CodeRaftInternal, Cause: causeOf(err)}
}

// causeOf returns the message for a cluster error. Clients match etcd's messages, so the context
// that was added for the log is removed from those.
func causeOf(err error) string {
	for _, known := range []error{cluster.ErrTimeoutLeader, cluster.ErrTimeout, cluster.ErrStopped} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return err.Error()
}
