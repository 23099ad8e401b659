package v2api

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/store"
)

// shortBody is a size up to which net/http adds Content-Length by itself. That costs less than a
// header, which it would copy, parse and sort.
const shortBody = 1 << 10

// writeResponse sends a successful response with the index headers of a.
func writeResponse(w http.ResponseWriter, r *http.Request, status int, a cluster.Answer, body []byte) {
	length := len(body)
	if length <= shortBody {
		length = -1
	}
	startResponse(w.Header(), a, length)
	clientconn.ExpectBody(r, len(body))
	w.WriteHeader(status)
	reply.Body(w, body)
}

// startResponse sets the headers of a successful response. A negative length omits Content-Length.
func startResponse(h http.Header, a cluster.Answer, length int) {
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

	h[reply.HeaderIndex] = values[0:1:1]
	h[reply.HeaderRaftIndex] = values[1:2:2]
	h[reply.HeaderRaftTerm] = values[2:3:3]
	if length >= 0 {
		h[reply.HeaderContentLength] = values[3:4:4]
	}
	if values[4] != "" {
		h[reply.HeaderETag] = values[4:5:5]
	}
	h[reply.HeaderContentType] = reply.JSONType
}

// writeEventList responds with an object of the given fields, the index and n events. open appends
// event i as appendOpenEvent does. A long response is streamed.
func (s *Server) writeEventList(w http.ResponseWriter, r *http.Request, a cluster.Answer, fields string, n int, open func(b []byte, i int) []byte) {
	buf, share := takeBuffer(), s.config.Memory.Share()
	defer buf.release()
	defer share.Close()
	buf.b = fmt.Appendf(buf.b, `{%s"index":%d,"events":[`, fields, a.Index)
	startResponse(w.Header(), a, -1)
	for i := range n {
		if i > 0 {
			buf.b = append(buf.b, ',')
		}
		if buf.b = append(open(buf.b, i), '}'); len(buf.b) > reply.Chunk {
			share.Force(cap(buf.b) - share.Held())
			reply.Body(w, buf.b)
			buf.b = buf.b[:0]
		}
	}
	buf.b = append(buf.b, "]}\n"...)
	if share.Held() == 0 { // nothing is sent yet
		writeResponse(w, r, http.StatusOK, a, buf.b)
		return
	}
	reply.Body(w, buf.b)
}

// writeEmpty sends the headers of a response with a status that has no body.
func writeEmpty(w http.ResponseWriter, status int, a cluster.Answer) {
	startResponse(w.Header(), a, -1)
	delete(w.Header(), reply.HeaderContentType)
	w.WriteHeader(status)
}

// writeError responds with err in the error format of /v2/keys.
func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	s.config.Failures.V2(r, err).Write(w)
}
