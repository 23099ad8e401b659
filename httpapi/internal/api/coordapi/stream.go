package coordapi

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/coord"
)

// heartbeatInterval is below the idle time-outs of the usual proxies.
const heartbeatInterval = 15 * time.Second

func nextHeartbeat(until time.Time) time.Time {
	if next := time.Now().Add(heartbeatInterval); until.IsZero() || next.Before(until) {
		return next
	}
	return until
}

// resumeAfter returns the id after which a stream goes on, or nil. A browser sends Last-Event-ID. A gateway
// that has lost its member puts waitIndex before the query, as for a watch.
func (c *call) resumeAfter() *uint64 {
	next := c.all("waitIndex")
	if last := strings.TrimSpace(c.r.Header.Get(httpserver.HeaderLastEventID)); last != "" {
		return c.parseIndex("Last-Event-ID", last)
	}
	if len(next) == 0 {
		return nil
	}
	return new(max(*c.parseIndex("waitIndex", next[0]), 1) - 1)
}

// stream sends server-sent events. After a failure it only ends, and the client connects again.
type stream struct {
	call   *call
	client *http.ResponseController
	err    error // the first failure to send
}

// startStream sends the header, and the id at which the stream begins.
func (c *call) startStream(index uint64) *stream {
	c.beginWait()
	c.setIndex(index)
	c.w.Header().Set("X-Accel-Buffering", "no") // nginx passes events on at once
	httpserver.StartEventStream(c.w)
	c.w = reply.ASCIIEvents(c.w)
	st := &stream{call: c, client: http.NewResponseController(c.w)}
	st.write([]byte(httpserver.EventStreamRetry + "id: " + coord.ID(index) + "\n\n"))
	return st
}

// send sends v as an event. One without a name is a browser's "message", and index 0 leaves out the id.
func (st *stream) send(name string, index uint64, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		st.err = err
	}
	head := "data: "
	if name != "" {
		head = "event: " + name + "\n" + head
	}
	if index != 0 {
		head = "id: " + coord.ID(index) + "\n" + head
	}
	share := st.call.server.config.Memory.Share()
	defer share.Close()
	if len(data) > reply.Chunk {
		share.Force(len(data))
	}
	st.write([]byte(head), data, []byte("\n\n"))
}

// heartbeat sends an id without an event. A browser resumes from there, even if its last event has left the history.
func (st *stream) heartbeat(index uint64) {
	st.write([]byte(": heartbeat\nid: " + coord.ID(index) + "\n\n"))
}

func (st *stream) write(parts ...[]byte) {
	for _, part := range parts {
		for chunk := range slices.Chunk(part, reply.Chunk) {
			if st.err == nil {
				st.limitWrite()
				_, st.err = st.call.w.Write(chunk)
			}
		}
	}
}

// flush reports whether the client has got all so far.
func (st *stream) flush() bool {
	if st.err == nil {
		st.limitWrite()
		st.err = st.client.Flush()
		_ = st.client.SetWriteDeadline(time.Time{}) // unsupported without a connection
	}
	return st.err == nil
}

// close leaves time for the end of the body.
func (st *stream) close() { st.limitWrite() }

func (st *stream) limitWrite() {
	_ = st.client.SetWriteDeadline(time.Now().Add(st.call.server.config.WriteTimeout)) // unsupported without a connection
}
