package httpserver

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// Heartbeat is the default time between two signs of life on a quiet stream. It is below the idle time-outs of the
// usual proxies.
const Heartbeat = 15 * time.Second

// Stream writes a response that lasts for as long as its client listens: server-sent events, or lines of JSON.
//
// A write has a deadline, so that a client that stops reading is dropped, and a stream that waits has none. A large
// event counts against the memory budget while it is sent. After the first failure, nothing more is written.
type Stream struct {
	w       http.ResponseWriter
	client  *http.ResponseController
	timeout time.Duration
	memory  budget.Share // for the event that is being sent
	err     error
}

// NewStream returns the stream of a response whose header is not sent yet. The caller must call Close.
func NewStream(w http.ResponseWriter, timeout time.Duration, memory *budget.Budget) *Stream {
	w.Header().Set("X-Accel-Buffering", "no") // nginx passes events on at once
	return &Stream{w: w, client: http.NewResponseController(w), timeout: timeout, memory: memory.Share()}
}

// StartEvents sends the header of server-sent events.
func (s *Stream) StartEvents() {
	startEventStream(s.w)
	s.w = reply.ASCIIEvents(s.w)
}

// Begin sends the time after which a client reconnects, and the id at which the events begin.
func (s *Stream) Begin(id string) { s.Send([]byte(EventStreamRetry + "id: " + id + "\n\n")) }

// Position sends an id without an event. A browser resumes from there, even if its last event has left the history.
func (s *Stream) Position(id string) { s.Send([]byte("id: " + id + "\n\n")) }

// Heartbeat is Position for a stream that is quiet.
func (s *Stream) Heartbeat(id string) { s.Send([]byte(": heartbeat\nid: " + id + "\n\n")) }

// Event sends one line of data as an event. It may lack an id, and one without a name is a browser's "message".
func (s *Stream) Event(id, name string, data []byte) {
	var head []byte
	if id != "" {
		head = append(head, "id: "+id+"\n"...)
	}
	if name != "" {
		head = append(head, "event: "+name+"\n"...)
	}
	s.Send(append(head, "data: "...), data, []byte("\n\n"))
}

// Reserve waits in line for the memory of the next event, and keeps it until Send or Flush returns.
func (s *Stream) Reserve(ctx context.Context, bytes int) error {
	if bytes <= reply.Chunk {
		return nil
	}
	return s.memory.Await(ctx, bytes)
}

// Send writes the parts of an event. A large part that was not reserved is counted now, because it exists already.
func (s *Stream) Send(parts ...[]byte) {
	defer s.memory.Close()
	for _, part := range parts {
		if len(part) > max(reply.Chunk, s.memory.Held()) {
			s.memory.Force(len(part) - s.memory.Held())
		}
		_, _ = s.Write(part) // the error stays
	}
}

// Write implements io.Writer, for events that are encoded while they are sent.
func (s *Stream) Write(p []byte) (int, error) {
	written := 0
	for chunk := range slices.Chunk(p, reply.Chunk) {
		if s.err != nil {
			break
		}
		s.limitWrite()
		var n int
		n, s.err = s.w.Write(chunk)
		written += n
	}
	return written, s.err
}

// Flush must precede each wait. It reports whether the client has got all so far.
func (s *Stream) Flush() bool {
	defer s.memory.Close()
	if s.err == nil {
		s.limitWrite()
		s.err = s.client.Flush()
		_ = s.client.SetWriteDeadline(time.Time{}) // unsupported without a connection
	}
	return s.err == nil
}

// Fail ends the stream without sending anything more.
func (s *Stream) Fail(err error) { s.err = err }

// Failed reports whether the stream has ended by an error. Its client then connects again.
func (s *Stream) Failed() bool { return s.err != nil }

// Close releases the stream's memory, and leaves time for the end of the body.
func (s *Stream) Close() {
	s.memory.Close()
	s.limitWrite()
}

func (s *Stream) limitWrite() {
	_ = s.client.SetWriteDeadline(time.Now().Add(s.timeout)) // unsupported without a connection
}
