package coordapi

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/coord"
)

func nextHeartbeat(until time.Time) time.Time {
	if next := time.Now().Add(httpserver.Heartbeat); until.IsZero() || next.Before(until) {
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
	*httpserver.Stream
	call *call
}

// startStream sends the header, and the id at which the stream begins.
func (c *call) startStream(index uint64) *stream {
	c.beginWait()
	c.setIndex(index)
	st := &stream{Stream: httpserver.NewStream(c.w, c.server.config.WriteTimeout, c.server.config.Memory), call: c}
	st.StartEvents()
	st.Begin(coord.ID(index))
	return st
}

// send sends v as an event. Index 0 leaves out the id.
func (st *stream) send(name string, index uint64, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		st.Fail(err)
	}
	id := ""
	if index != 0 {
		id = coord.ID(index)
	}
	st.Event(id, name, data)
}
