package reply

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// V2Error is an error in the format of /v2/keys (docs/internals/v2-contract.md §3.1).
type V2Error struct {
	Status     int
	Code       apierror.V2Code
	Message    string // "" means etcd's text for Code
	Cause      string
	Index      uint64
	RetryAfter time.Duration // 0 omits the header
	Detail     *Detail       // may be nil

	// InBatch says that operation number Op of a batch was rejected, counted from 0.
	InBatch bool
	Op      int
}

// NewV2Error returns an error with the status that etcd has for its code.
func NewV2Error(code apierror.V2Code, cause string) *V2Error {
	return &V2Error{Status: statusOf(code), Code: code, Cause: cause}
}

// V2Errorf is NewV2Error with a formatted cause.
func V2Errorf(code apierror.V2Code, format string, args ...any) *V2Error {
	return NewV2Error(code, fmt.Sprintf(format, args...))
}

func statusOf(c apierror.V2Code) int {
	switch c {
	case apierror.V2KeyNotFound:
		return http.StatusNotFound
	case apierror.V2CompareFailed, apierror.V2NodeExist:
		return http.StatusPreconditionFailed
	case apierror.V2NotFile, apierror.V2DirNotEmpty:
		return http.StatusForbidden
	case apierror.V2Unauthorized:
		return http.StatusUnauthorized
	case apierror.V2RaftInternal:
		return http.StatusInternalServerError
	default:
		return http.StatusBadRequest
	}
}

// AtOp marks e as the response to operation i of a batch and returns it.
func (e *V2Error) AtOp(i int) *V2Error {
	e.InBatch, e.Op = true, i
	return e
}

// Error returns the message and the cause.
func (e *V2Error) Error() string { return e.message() + " (" + e.Cause + ")" }

func (e *V2Error) message() string { return cmp.Or(e.Message, e.Code.Message()) }

// Append appends e as JSON, and a newline.
func (e *V2Error) Append(b []byte) []byte {
	b = append(b, `{"errorCode":`...)
	b = strconv.AppendInt(b, int64(e.Code), 10)
	b = append(b, `,"message":`...)
	b = AppendString(b, e.message())
	if e.Cause != "" {
		b = append(b, `,"cause":`...)
		b = AppendString(b, e.Cause)
	}
	b = append(b, `,"index":`...)
	b = strconv.AppendUint(b, e.Index, 10)
	if e.InBatch {
		b = append(b, `,"op":`...)
		b = strconv.AppendInt(b, int64(e.Op), 10)
	}
	return append(e.Detail.appendFields(b), "}\n"...)
}

// Write responds with e.
func (e *V2Error) Write(w http.ResponseWriter) {
	h := w.Header()
	h[HeaderIndex] = []string{strconv.FormatUint(e.Index, 10)}
	SetRetryAfter(h, e.RetryAfter)
	Document(w, e.Status, e.Append(make([]byte, 0, 128+len(e.Cause))))
}
