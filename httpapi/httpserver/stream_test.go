package httpserver

import (
	"bytes"
	"errors"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// watchedWriter calls beforeWrite for each write, which fails with its result.
type watchedWriter struct {
	*httptest.ResponseRecorder
	beforeWrite func() error
}

func (w watchedWriter) Write(p []byte) (int, error) {
	if err := w.beforeWrite(); err != nil {
		return 0, err
	}
	return w.ResponseRecorder.Write(p)
}

func TestLargeEventCountsOnceWhileItIsSent(t *testing.T) {
	data := bytes.Repeat([]byte("x"), 3*reply.Chunk)
	for name, reserved := range map[string]int{"not reserved": 0, "partly reserved": 2 * reply.Chunk, "reserved": len(data)} {
		memory := budget.New(64 << 20)
		var peak int64
		s := NewStream(watchedWriter{httptest.NewRecorder(), func() error {
			peak = max(peak, memory.Used())
			return nil
		}}, time.Second, memory)
		if err := s.Reserve(t.Context(), reserved); err != nil {
			t.Fatal(err)
		}
		s.Event("1", "set", data)
		if peak != int64(len(data)) || memory.Used() != 0 {
			t.Errorf("%s: %d bytes counted for %d, and %d afterwards", name, peak, len(data), memory.Used())
		}
	}
}

// A client that got the rest of a stream after a gap could not tell that it has missed something.
func TestStreamSendsNothingAfterAFailure(t *testing.T) {
	var failure error
	sent := httptest.NewRecorder()
	s := NewStream(watchedWriter{sent, func() error { return failure }}, time.Second, budget.New(64<<20))
	s.StartEvents()
	s.Begin("4")
	s.Event("5", "set", []byte(`"é"`))
	s.Heartbeat("6")
	failure = errors.New("too slow")
	s.Event("7", "set", []byte("{}"))
	failure = nil
	s.Position("8")
	const want = "retry: 1000\nid: 4\n\nid: 5\nevent: set\ndata: \"\\u00e9\"\n\n: heartbeat\nid: 6\n\n"
	if got := sent.Body.String(); got != want || s.Flush() {
		t.Errorf("sent %q, want %q and a failed flush", got, want)
	}
}
