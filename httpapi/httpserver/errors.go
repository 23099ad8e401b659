package httpserver

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// RetryAfter is the Retry-After, in seconds, of a request that is rejected for lack of memory.
// Memory is freed soon: a client that does not read is disconnected after WriteTimeout.
const RetryAfter = "5"

// WriteError responds with an error in the format of /v2/keys (docs/internals/v2-contract.md §3.1).
// It is this package's only use of package store.
//
// Deprecated: The server does not use it. It remains for programs that were written against a release.
func WriteError(w http.ResponseWriter, status int, e *store.Error) {
	(&reply.V2Error{Status: status, Code: apierror.V2Code(e.Code), Cause: e.Cause, Index: e.Index}).Write(w)
}

// WriteMessage responds with an error in the format of the routes that do not access keys
// (docs/internals/v2-contract.md §3.2).
func WriteMessage(w http.ResponseWriter, status int, text string) { reply.Message(w, status, text) }
