package reply

import (
	"encoding/json"
	"net/http"
	"strconv"
)

// Response headers in canonical form, so that they can index an http.Header directly.
const (
	HeaderClusterID     = "X-Etcd-Cluster-Id"
	HeaderIndex         = "X-Etcd-Index"
	HeaderRaftIndex     = "X-Raft-Index"
	HeaderRaftTerm      = "X-Raft-Term"
	HeaderContentType   = "Content-Type"
	HeaderContentLength = "Content-Length"
	HeaderRetryAfter    = "Retry-After"
	HeaderETag          = "Etag"
)

// Chunk is how many bytes are written under one deadline. A response up to this size normally
// fits into the socket's buffer.
const Chunk = 64 << 10

// JSONType is the Content-Type of JSON. All responses share it, so it must not be modified.
var JSONType = []string{"application/json"}

// Body sends body in chunks. The connection's write timeout applies to each chunk. Errors are
// ignored: they mean that the client is gone.
func Body(w http.ResponseWriter, body []byte) {
	for len(body) > 0 {
		n := min(len(body), Chunk)
		if _, err := w.Write(body[:n]); err != nil {
			return
		}
		body = body[n:]
	}
}

// message is the error format of the routes that do not access keys (docs/internals/v2-contract.md §3.2).
type message struct {
	Message string `json:"message"`
}

// Message responds with an error in the format of the routes that do not access keys.
func Message(w http.ResponseWriter, status int, text string) {
	JSON(w, status, message{text}, "")
}

// JSON responds with v as JSON, followed by end: etcd ends some documents with a newline and
// others without. It panics if v cannot be encoded.
func JSON(w http.ResponseWriter, status int, v any, end string) {
	body, err := json.Marshal(v)
	if err != nil {
		panic(err) // the server logs it
	}
	Document(w, status, append(body, end...))
}

// Document responds with body, which is JSON.
func Document(w http.ResponseWriter, status int, body []byte) {
	h := w.Header()
	h[HeaderContentType] = JSONType
	h[HeaderContentLength] = []string{strconv.Itoa(len(body))}
	w.WriteHeader(status)
	Body(w, body)
}
