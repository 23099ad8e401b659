package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// Response headers in canonical form, so that they can index an http.Header directly.
const (
	headerClusterID     = "X-Etcd-Cluster-Id"
	headerIndex         = "X-Etcd-Index"
	headerRaftIndex     = "X-Raft-Index"
	headerRaftTerm      = "X-Raft-Term"
	headerContentType   = "Content-Type"
	headerContentLength = "Content-Length"
	headerRetryAfter    = "Retry-After"
	headerETag          = "Etag"
)

// writeChunk is how many bytes are written under one deadline. A response up to this size normally
// fits into the socket's buffer.
const writeChunk = 64 << 10

// Header values that all responses share. They must not be modified.
var (
	jsonType   = []string{"application/json"}
	retryAfter = []string{httpserver.RetryAfter}
)

// writeAnswer sends a successful response with the index headers of a.
func writeAnswer(w http.ResponseWriter, status int, a cluster.Answer, body []byte) {
	startAnswer(w.Header(), a, len(body))
	w.WriteHeader(status)
	writeBody(w, body)
}

// startAnswer sets the headers of a successful response. A negative length omits Content-Length.
func startAnswer(h http.Header, a cluster.Answer, length int) {
	// To save allocations, all numbers share one string and all header values one array.
	var room [5 * 22]byte
	digits := strconv.AppendUint(room[:0], a.Index, 10)
	index := len(digits)
	digits = strconv.AppendUint(digits, a.RaftIndex, 10)
	raftIndex := len(digits)
	digits = strconv.AppendUint(digits, a.Term, 10)
	term := len(digits)
	digits = strconv.AppendInt(digits, int64(length), 10)
	size := len(digits)
	if e := a.Event; e != nil && e.Action == store.ActionGet && !e.Node.Dir {
		digits = appendETag(digits, e.Node)
	}
	text := string(digits)
	values := [...]string{text[:index], text[index:raftIndex], text[raftIndex:term], text[term:size], text[size:]}

	h[headerIndex] = values[0:1:1]
	h[headerRaftIndex] = values[1:2:2]
	h[headerRaftTerm] = values[2:3:3]
	if length >= 0 {
		h[headerContentLength] = values[3:4:4]
	}
	if values[4] != "" {
		h[headerETag] = values[4:5:5]
	}
	h[headerContentType] = jsonType
}

// writeEventList responds with an object of the given fields, the index and n events. open appends
// event i as appendOpenEvent does. A long response is streamed.
func (s *Server) writeEventList(w http.ResponseWriter, a cluster.Answer, fields string, n int, open func(b []byte, i int) []byte) {
	buf, share := takeBuffer(), s.memory.Share()
	defer buf.release()
	defer share.Close()
	buf.b = fmt.Appendf(buf.b, `{%s"index":%d,"events":[`, fields, a.Index)
	startAnswer(w.Header(), a, -1)
	for i := range n {
		if i > 0 {
			buf.b = append(buf.b, ',')
		}
		if buf.b = append(open(buf.b, i), '}'); len(buf.b) > writeChunk {
			share.Force(cap(buf.b) - share.Held())
			writeBody(w, buf.b)
			buf.b = buf.b[:0]
		}
	}
	buf.b = append(buf.b, "]}\n"...)
	if share.Held() == 0 { // nothing is sent yet
		writeAnswer(w, http.StatusOK, a, buf.b)
		return
	}
	writeBody(w, buf.b)
}

// writeEmpty sends the headers of a response with a status that has no body.
func writeEmpty(w http.ResponseWriter, status int, a cluster.Answer) {
	startAnswer(w.Header(), a, -1)
	delete(w.Header(), headerContentType)
	w.WriteHeader(status)
}

// writeBody sends body in chunks. The connection's write timeout applies to each chunk. Errors are
// ignored: they mean that the client is gone.
func writeBody(w http.ResponseWriter, body []byte) {
	for len(body) > 0 {
		n := min(len(body), writeChunk)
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

// writeMessage responds with an error in the format of message.
func writeMessage(w http.ResponseWriter, status int, text string) {
	writeJSON(w, status, message{text}, "")
}

// writeJSON responds with v as JSON, followed by end: etcd ends some documents with a newline and
// others without. It panics if v cannot be encoded.
func writeJSON(w http.ResponseWriter, status int, v any, end string) {
	body, err := json.Marshal(v)
	if err != nil {
		panic(err) // recoverPanic logs it
	}
	body = append(body, end...)
	h := w.Header()
	h[headerContentType] = jsonType
	h[headerContentLength] = []string{strconv.Itoa(len(body))}
	w.WriteHeader(status)
	writeBody(w, body)
}
