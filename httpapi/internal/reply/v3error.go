package reply

import (
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// V3Error is an error of the v3 API over HTTP/1.
type V3Error struct {
	Status     int // of HTTP
	Code       int // of gRPC
	Text       string
	RetryAfter time.Duration
	Detail     *Detail // may be nil
}

// V3 returns e as an error of the v3 API.
func V3(e *apierror.Error) *V3Error {
	return &V3Error{Status: shapes[e.Kind].status, Code: shapes[e.Kind].grpc, Text: e.Cause, RetryAfter: e.RetryAfter}
}

// Error returns the text.
func (e *V3Error) Error() string { return e.Text }

// Append appends e as JSON. The text is there twice, because clients of etcd 3.4 read "error" and
// later ones "message" (docs/internals/v3-contract.md §10).
func (e *V3Error) Append(b []byte) []byte {
	b = AppendString(append(b, `{"error":`...), e.Text)
	b = AppendString(append(b, `,"message":`...), e.Text)
	b = strconv.AppendInt(append(b, `,"code":`...), int64(e.Code), 10)
	return append(e.Detail.appendFields(b), '}')
}

// Record tells the metrics of w's request that it ends with e. The status does not tell the code, and a
// stream has sent its status long before.
func (e *V3Error) Record(w http.ResponseWriter) {
	switch w := w.(type) {
	case interface{ RecordCode(int) }:
		w.RecordCode(e.Code)
	case interface{ Unwrap() http.ResponseWriter }:
		e.Record(w.Unwrap())
	}
}

// Write responds with e.
func (e *V3Error) Write(w http.ResponseWriter) {
	e.Record(w)
	SetRetryAfter(w.Header(), e.RetryAfter)
	Document(w, e.Status, e.Append(nil))
}
