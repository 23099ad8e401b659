package httpapi_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/websocket"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// jsonStream is a stream of the JSON API, read as chunks of HTTP.
type jsonStream struct {
	*apitest.RawConn
	t *testing.T
}

// openJSONStream sends a request with the body, which stays open if open is set, and reads the response's header.
func openJSONStream(t *testing.T, address, path, body string, open bool) *jsonStream {
	t.Helper()
	s := &jsonStream{apitest.OpenConn(t, address), t}
	if open {
		fmt.Fprintf(s, "POST %s HTTP/1.1\r\nHost: witan\r\nTransfer-Encoding: chunked\r\n\r\n", path)
		s.send(body)
	} else {
		fmt.Fprintf(s, "POST %s HTTP/1.1\r\nHost: witan\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)
	}
	for line := ""; line != "\r\n"; {
		line = s.line()
	}
	return s
}

func (s *jsonStream) line() string {
	s.t.Helper()
	line, err := s.Reader.ReadString('\n')
	if err != nil {
		s.t.Fatal(err)
	}
	return line
}

// send sends a chunk. An empty one ends the body.
func (s *jsonStream) send(text string) { fmt.Fprintf(s, "%x\r\n%s\r\n", len(text), text) }

// expect reads a chunk, which must be one message with the text. An empty text means the end.
func (s *jsonStream) expect(text string) {
	s.t.Helper()
	size, err := strconv.ParseUint(strings.TrimSpace(s.line()), 16, 31)
	chunk := make([]byte, size+2)
	if _, readErr := io.ReadFull(s.Reader, chunk); err != nil || readErr != nil {
		s.t.Fatal(err, readErr)
	}
	whole := json.Valid(chunk) && strings.HasSuffix(string(chunk), "}\n\r\n") && strings.Contains(string(chunk), text)
	if (size == 0) != (text == "") || size > 0 && !whole {
		s.t.Fatalf("got the chunk %.300q, want one message with %.300s", chunk, text)
	}
}

func testDuplexStream(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	s := openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("duplex/a"), true)
	s.expect(`"created":true`)
	second := apitest.WatchRequest("duplex/b")
	s.send(second[:9])
	s.send(second[9:] + "\n" + `{"cancel_request":{"watch_id":0}}`)
	s.expect(`"watch_id":"1","created":true`)
	s.expect(`"canceled":true`)
	s.send("") // the watch outlives the body
	value := strings.Repeat("v", 300<<10)
	apitest.Expect(t, address, "PUT /v3/keys/duplex/b", value, 201, "")
	s.expect(apitest.B64(value))

	s = openJSONStream(t, address, "/v3/lease/keepalive", `{"ID":1}`, true)
	s.expect(`"ID":"1"`)
	s.send("")
	s.expect("")

	// What follows a bad request is not taken for another request.
	s = openJSONStream(t, address, "/v3/lease/keepalive", "]", true)
	s.expect(`{"error":{"grpc_code":3,"http_code":400,`)
	s.expect("")
	if _, err := s.Reader.ReadByte(); !errors.Is(err, io.EOF) {
		t.Errorf("the connection goes on: %v", err)
	}
}

// An open stream does not count as a request in flight, and gives its place back when its client leaves.
func testStreamsAreWatches(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{InFlight: 2, Watches: 4}})
	apitest.Expect(t, address, "POST /v3/election/campaign", `{"name":"`+apitest.B64("slots")+`","lease":`+apitest.Grant(t, address)+`}`, 200, "leader")
	ended := func(n int) {
		poll.Until(t, "the places are free", func() bool {
			_, metrics := apitest.Request(t, address, "GET", "/metrics", "")
			return countWatches(metrics) == n
		})
	}
	ended(1)
	for round := range 2 {
		streams := []*jsonStream{
			openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("slots"), false),
			openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("slots"), true),
			openJSONStream(t, address, "/v3/lease/keepalive", `{"ID":1}`, true),
			openJSONStream(t, address, "/v3/election/observe", `{"name":"`+apitest.B64("slots")+`"}`, false),
			openJSONStream(t, address, "/v3/election/observe", `{"name":"`+apitest.B64("slots")+`"}`, true),
		}
		for _, s := range streams {
			s.expect(`{"result":`)
		}
		apitest.Expect(t, address, "GET /v3/keys/slots?wait=true&timeout=1ms", "", 503, "--max-watches")
		apitest.Expect(t, address, "GET /v3/keys/slots", "", 404, "")
		for _, s := range streams {
			s.HangUp()
		}
		ended(1 + (round+1)*len(streams))
	}
}

// countWatches returns how many watches have ended.
func countWatches(metrics string) (n int) {
	for _, m := range regexp.MustCompile(`(?m)^witan_http_requests_total\{.*method="WATCH".*\} (\d+)$`).FindAllStringSubmatch(metrics, -1) {
		count, _ := strconv.Atoi(m[1])
		n += count
	}
	return n
}

func testStreamsEndAtClose(t *testing.T, node *cluster.Node) {
	server, address := serveWith(t, node, time.Hour)
	streams := []*jsonStream{
		openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("close"), false),
		openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("close"), true),
		openJSONStream(t, address, "/v3/lease/keepalive", `{"ID":1}`, true),
	}
	for _, s := range streams {
		s.expect(`{"result":`)
	}
	lock := `{"name":"` + apitest.B64("close") + `"}`
	apitest.Expect(t, address, "POST /v3/lock/lock", lock, 200, `"key"`)
	waiter := waitForLock(t, address, "close", lock)
	events := apitest.OpenStream(t, address, "/v3/keys/close?wait=true", apitest.AcceptEvents)
	ctx, cancel := context.WithTimeout(t.Context(), apitest.Timeout)
	defer cancel()
	if err := server.Close(ctx); err != nil {
		t.Fatal(err)
	}
	for _, s := range streams {
		s.expect(`{"error":{"grpc_code":14,"http_code":503,"message":"etcdserver: server stopped","http_status":"Service Unavailable","code":14}}`)
		s.expect("")
	}
	if resp, err := http.ReadResponse(waiter.Reader, nil); err != nil || resp.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("the wait for a lock: %v, %v", resp, err)
	}
	if _, err := io.ReadAll(events); err != nil {
		t.Errorf("the events do not end cleanly: %v", err)
	}
}

// waitForLock sends the request for a lock that has a holder, and returns when it is in the queue.
func waitForLock(t *testing.T, address, name, body string) *apitest.RawConn {
	t.Helper()
	waiter := apitest.OpenConn(t, address)
	fmt.Fprintf(waiter, "POST /v3/lock/lock HTTP/1.1\r\nHost: witan\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	expectQueue(t, address, name, 2)
	return waiter
}

func expectQueue(t *testing.T, address, name string, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprint("the queue has ", n), func() bool {
		_, body := apitest.Request(t, address, "GET", "/v3/keys/"+name+"/?prefix=true&count=true", "")
		return strings.Contains(body, fmt.Sprint(`"count":`, n))
	})
}

func testLockWaiterLeaves(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	lock := func() string {
		return `{"name":"` + apitest.B64("lock") + `","lease":` + apitest.Grant(t, address) + `}`
	}
	apitest.Expect(t, address, "POST /v3/lock/lock", lock(), 200, `"key"`)
	waitForLock(t, address, "lock", lock()).HangUp()
	expectQueue(t, address, "lock", 1)
}

func testWebSocket(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	ws := apitest.DialSocket(t, address, "/v3/watch")
	receive := func(want string) {
		t.Helper()
		var got string
		if err := websocket.Message.Receive(ws, &got); err != nil || !json.Valid([]byte(got)) || !strings.Contains(got, want) {
			t.Fatalf("got %s, %v; want %s", got, err, want)
		}
	}
	fmt.Fprint(ws, apitest.WatchRequest("socket"))
	receive(`"created":true`)
	apitest.Expect(t, address, "PUT /v3/keys/socket", "value", 201, "")
	receive(apitest.B64("value"))
	_ = ws.Close()
	apitest.ExpectMetric(t, address, `witan_http_requests_total{code="200",method="WATCH",route="/v3/watch"} 1`)
}

// A client that stops reading is disconnected. One that has nothing to read is not.
func testStalledStream(t *testing.T, node *cluster.Node) {
	server := httpapi.NewServer(node, httpapi.Config{Limits: httpserver.Limits{WriteTimeout: 200 * time.Millisecond}})
	address, writer := apitest.Run(t, server), apitest.Serve(t, node, httpapi.Config{})
	quiet := openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("quiet"), false)
	quiet.expect(`"created":true`)
	apitest.Expect(t, writer, "PUT /v3/keys/stalled", "", 201, "")
	openJSONStream(t, address, "/v3/watch", apitest.WatchRequest("stalled"), true)
	apitest.OpenStream(t, address, "/v3/keys/stalled?wait=true", apitest.AcceptEvents)
	poll.Until(t, "both are disconnected", func() bool {
		apitest.Expect(t, writer, "PUT /v3/keys/stalled", strings.Repeat("v", 1<<20), 200, "")
		w := direct(server.Handler(), "GET", "/metrics", "")
		return countWatches(w.Body.String()) == 2
	})
	apitest.Expect(t, writer, "PUT /v3/keys/quiet", "", 201, "")
	quiet.expect(`"events"`)
	poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 })
}
