package gateway

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// TestStreamFailsOver breaks a stream. It must resume after the last index, at a member
// that can serve it.
func TestStreamFailsOver(t *testing.T) {
	starting := startBackend(t, func(w http.ResponseWriter, _ *http.Request) { httpserver.RetryEventStream(w, "starting") })
	healthy := startBackend(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "from ", r.URL.Query().Get("waitIndex"), r.Header.Get("Last-Event-ID"))
	})
	for contentType, sent := range map[string]string{
		"application/json":  "\n{\"modifiedIndex\":9}\n\n",
		"text/event-stream": "id: 7\nevent: set\ndata: {\"modifiedIndex\":7}\n\n: heartbeat\nid: 9\n\n",
	} {
		failing := startBackend(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", contentType)
			fmt.Fprint(w, sent)
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		})
		_, base := startGateway(t, Config{}, failing.URL, starting.URL, healthy.URL)
		req := newRequest(t, "GET", base+"/v2/keys/a?wait=true&stream=true", "")
		req.Header.Set("Last-Event-ID", "5")
		if _, got := send(t, req); got != sent+"from 10" {
			t.Errorf("%s: got %q", contentType, got)
		}
	}
}

func TestEventStreamWithoutMembers(t *testing.T) {
	_, base := startGateway(t, Config{}, unreachableURL(t))
	req := newRequest(t, "GET", base+"/v2/keys/a?wait=true", "")
	req.Header.Set("Accept", "text/event-stream")
	if status, text := send(t, req); status != http.StatusOK || !strings.Contains(text, "\nretry: ") {
		t.Errorf("got %d %q, want a stream that asks to reconnect", status, text)
	}
}

// A member sends the response to a call of etcd's JSON as one chunk, and some clients read no second chunk.
func TestCallStaysOneChunk(t *testing.T) {
	text := strings.Repeat("v", 200_000)
	member := startBackend(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) })
	_, base := startGateway(t, Config{}, member.URL)
	c, err := net.Dial("tcp", strings.TrimPrefix(base, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprint(c, "POST /v3/kv/range HTTP/1.1\r\nHost: witan\r\nConnection: close\r\n\r\n")
	if got, err := io.ReadAll(c); err != nil || !strings.Contains(string(got), fmt.Sprintf("\r\n%x\r\n%s\r\n", len(text), text)) {
		t.Errorf("got %.300q, %v", got, err)
	}
}
