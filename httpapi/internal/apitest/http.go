package apitest

import (
	"bufio"
	"encoding/base64"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/net/websocket"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/openapitest"
)

// Request sends one request and returns its response with the body read.
func Request(t *testing.T, address, method, target, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	c, err := Dial(t, address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.HangUp()
	resp, err := c.Do(method, target, body, headers)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	if err := CheckDocumented(openapitest.Request{Method: method, Target: target, Header: headers, Body: body}, resp, text); err != nil {
		t.Error(err)
	}
	return resp, string(text)
}

// Expect sends a request, and fails unless the response has the status and its body the text.
func Expect(t *testing.T, address, line, body string, status int, text string, headers ...string) (http.Header, string) {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	resp, got := Request(t, address, method, target, body, headers...)
	if resp.StatusCode != status || !strings.Contains(got, text) {
		t.Fatalf("%s: got %d %.300s, want %d with %s", line, resp.StatusCode, got, status, text)
	}
	return resp.Header, got
}

// ExpectMetric waits until /metrics has a line.
func ExpectMetric(t *testing.T, address, line string) {
	t.Helper()
	poll.Until(t, line, func() bool {
		_, metrics := Request(t, address, "GET", "/metrics", "")
		return strings.Contains(metrics, line+"\n")
	})
}

// CheckDocumented compares a request and its response with the OpenAPI document.
func CheckDocumented(req openapitest.Request, resp *http.Response, body []byte) error {
	return openapitest.Check(req, openapitest.Response{Status: resp.StatusCode, Header: resp.Header, Body: body})
}

// AcceptEvents is the header line that asks for server-sent events.
const AcceptEvents = "Accept: text/event-stream"

// AsJSON is the header line of a body in JSON.
const AsJSON = "Content-Type: application/json"

// ForeignPage is the header line of a request that a page of another origin sends.
const ForeignPage = "Origin: https://page.example"

// OpenStream sends a GET and returns its body, which ends with the test.
func OpenStream(t *testing.T, address, target string, headers ...string) *bufio.Reader {
	t.Helper()
	resp, err := OpenConn(t, address).Do("GET", target, "", headers)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v, %v", target, resp, err)
	}
	return bufio.NewReader(resp.Body)
}

// HTTPClient returns a client on the test's network.
func HTTPClient(t *testing.T) *http.Client {
	return &http.Client{Transport: simtest.Transport(t, simtest.NetworkOf(t))}
}

// SendJSON sends a request with a JSON body and returns the status and the body of its response.
func SendJSON(t *testing.T, method, url, body string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := HTTPClient(t).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// DialSocket opens a WebSocket that is closed when the test ends.
func DialSocket(t *testing.T, address, path string, protocols ...string) *websocket.Conn {
	t.Helper()
	config, _ := websocket.NewConfig("ws://"+address+path, "http://"+address) // the URLs are valid
	config.Protocol = protocols
	socket, err := websocket.NewClient(config, OpenConn(t, address).Conn)
	if err != nil {
		t.Fatal(err)
	}
	return socket
}

// B64 encodes text as JSON has keys and values.
func B64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// WatchRequest returns the JSON that creates a watch of key.
func WatchRequest(key string) string { return `{"create_request":{"key":"` + B64(key) + `"}}` }

// Grant returns the id of a new lease.
func Grant(t *testing.T, address string) string {
	t.Helper()
	_, body := Expect(t, address, "POST /v3/lease/grant", `{"TTL":9000}`, 200, "ID")
	return regexp.MustCompile(`"ID":"(\d+)"`).FindStringSubmatch(body)[1]
}

// ExpectEnd fails unless a watch of v2 ends without an event.
func ExpectEnd(t *testing.T, watch io.Reader) {
	t.Helper()
	if rest, err := io.ReadAll(watch); err != nil || strings.Contains(string(rest), "action") {
		t.Errorf("a watch without permission: %q, %v", rest, err)
	}
}
