package sampling

import (
	"context"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/internal/usage"
)

// Request is a request that is being measured. Only the goroutine of its handler may use it.
type Request struct {
	http.ResponseWriter // nil for gRPC

	Source Source
	Bytes  int
	Watch  *Watch // if the request waits
}

// Write counts the bytes of the response.
func (r *Request) Write(p []byte) (int, error) {
	r.Bytes += len(p)
	r.Watch.AddBytes(len(p))
	return r.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController and package longpoll reach the connection.
func (r *Request) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// TakeWatch makes the caller the owner of the Watch of a request whose response outlasts its handler.
// It returns nil if w is no Request.
func TakeWatch(w http.ResponseWriter) (watch *Watch) {
	if r, ok := w.(*Request); ok {
		watch, r.Watch = r.Watch, nil
	}
	return watch
}

type requestKey struct{}

// WithRequest lets the services of v3 fill in the user and the key, which only they know.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// RequestOf returns the argument of WithRequest, or nil.
func RequestOf(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

// Operation shortens the name of a gRPC method, as to "KV/Range".
func Operation(method string) string { return method[strings.LastIndexByte(method, '.')+1:] }

// LogPrefix returns the part of a key that goes into the log: at most three levels, and the last name only if it is
// the first too. That name may be a secret, such as the id of a session.
func LogPrefix(key string) string {
	if i := strings.LastIndexByte(key, '/'); i > 0 {
		key = key[:i+1]
	}
	return usage.Text(clip(usage.Cut(key, "/", 3)))
}
