package longpoll

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/clientconn"
)

// These functions remain for programs that were written against a release.

// ConfigureServer enables CancelOnDisconnect on a server from httpserver.New. Call it before Serve.
//
// Deprecated: The server does not use it.
func ConfigureServer(s *http.Server) { clientconn.ConfigureServer(s) }

// CancelOnDisconnect makes r's context end when its client disconnects, after one to two seconds.
// The handler must have read the body, and must call stop once before it returns.
//
// Deprecated: The server does not use it.
func CancelOnDisconnect(r *http.Request) (stop func()) { return clientconn.CancelOnDisconnect(r) }

// OnDisconnect calls cancel as soon as the client of r disconnects, and at the latest in stop. The
// handler must have read the body, and must call stop once before it returns.
//
// Deprecated: The server does not use it.
func OnDisconnect(r *http.Request, cancel func()) (stop func()) {
	return clientconn.OnDisconnect(r, cancel)
}

// IsTrial reports false: no request is served twice.
//
// Deprecated: Remove the call.
func IsTrial(http.ResponseWriter) bool { return false }
