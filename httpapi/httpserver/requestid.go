package httpserver

import (
	"crypto/rand"
	"net/http"
	"strings"
)

// HeaderRequestID is the header that names a request in logs and traces.
const HeaderRequestID = "X-Request-Id"

const maxRequestID = 128

// RequestID returns the id of a request: the client's X-Request-Id if that is
// 1 to 128 visible ASCII characters, and otherwise a new random one. The id is
// stored in the headers of the request and of the response, so later calls return
// the same id, and a gateway passes it on. Only the request's handler may call it.
func RequestID(w http.ResponseWriter, r *http.Request) string {
	id := r.Header[HeaderRequestID]
	if len(id) != 1 || !validRequestID(id[0]) {
		id = []string{rand.Text()}
		r.Header[HeaderRequestID] = id
	}
	w.Header()[HeaderRequestID] = id
	return id[0]
}

func validRequestID(id string) bool {
	return id != "" && len(id) <= maxRequestID && !strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' })
}
