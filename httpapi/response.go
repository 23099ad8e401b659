package httpapi

import (
	"net/http"
	"strconv"
	"sync"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// The headers of answers, spelled as net/http keeps them, so that they can be
// put into a header map as they are.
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

// writeChunk is how much is written under one deadline. Answers up to this
// size fit into a socket's buffers and need no deadline.
const writeChunk = 64 << 10

// What answers share and nobody changes.
var (
	jsonType   = []string{"application/json"}
	retryAfter = []string{httpserver.RetryAfter}
)

// writeAnswer sends a successful answer of the key space.
func writeAnswer(w http.ResponseWriter, status int, a cluster.Answer, body []byte) {
	startAnswer(w.Header(), a, len(body))
	w.WriteHeader(status)
	writeBody(w, body)
}

// startAnswer sets the headers of a successful answer of the key space. A
// negative length means that it is not known yet.
func startAnswer(h http.Header, a cluster.Answer, length int) {
	// All numbers share one string, and the values one array.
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

// writeEmpty sends the headers of an answer with a status that has no body.
func writeEmpty(w http.ResponseWriter, status int, a cluster.Answer) {
	startAnswer(w.Header(), a, -1)
	delete(w.Header(), headerContentType)
	w.WriteHeader(status)
}

// writeBody sends body in pieces, each of which has the connection's write timeout.
// A client that is gone is of no interest, so errors are not either.
func writeBody(w http.ResponseWriter, body []byte) {
	if len(body) <= writeChunk {
		_, _ = w.Write(body)
		return
	}
	for len(body) > 0 {
		n := min(len(body), writeChunk)
		if _, err := w.Write(body[:n]); err != nil {
			return
		}
		body = body[n:]
	}
}

// buffer is scratch space for one request.
type buffer struct{ b []byte }

// maxPooled is the largest buffer kept for later requests.
const maxPooled = 128 << 10

// buffers is a free list and nothing more: what was in a buffer is never seen again.
var buffers = sync.Pool{New: func() any { return new(buffer) }}

func takeBuffer() *buffer { return buffers.Get().(*buffer) }

// release gives the buffer back. Nothing of it may be used afterwards.
func (b *buffer) release() {
	if cap(b.b) <= maxPooled {
		b.b = b.b[:0]
		buffers.Put(b)
	}
}
