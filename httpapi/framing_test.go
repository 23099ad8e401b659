package httpapi_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// A chunked request is accepted after any other request on its connection, unless it
// also has a Content-Length.
func TestChunkedRequests(t *testing.T) {
	t.Parallel()
	form := func(headers, body string) string {
		return "PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\n" + headers + "\r\n\r\n" + body
	}
	const chunks = "7\r\nvalue=1\r\n0\r\n\r\n"
	get := "GET /v2/keys/a HTTP/1.1\r\nHost: x\r\n\r\n"
	counted := form("content-LENGTH: 7", "value=1")
	chunked := form("Transfer-Encoding: chunked", chunks)
	both := form("CONTENT-length:7\r\nTransfer-Encoding: chunked", chunks)
	const transcript = "value=x\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n"
	quoted := form(fmt.Sprint("Content-Length: ", len(transcript)), transcript)
	quotedInChunks := form("Transfer-Encoding: chunked", fmt.Sprintf("%x;a=b\r\n%s\r\n0\r\nA: b\r\n\r\n", len(transcript), transcript))
	for _, d := range memberAndGateway(t, 0) {
		for _, c := range []struct {
			requests []string // each sent when the one before is answered
			rejected bool     // whether the last request is rejected
		}{
			{[]string{chunked, counted, chunked, get, chunked, counted}, false},
			{[]string{quoted, chunked, quotedInChunks, chunked + counted}, false},
			{[]string{both}, true},
			{[]string{quotedInChunks, quoted, both}, true},
			{[]string{counted, chunked, both}, true},
			{[]string{counted, get + both}, true}, // the last two at once
		} {
			t.Run(d.name, func(t *testing.T) { sendInTurn(t, d.address, c.requests, c.rejected) })
		}
	}
}

// sendInTurn sends requests over one connection and wants only the last answer to be a
// rejection, if rejected is set.
func sendInTurn(t *testing.T, address string, requests []string, rejected bool) {
	conn := apitest.OpenConn(t, address)
	for i, text := range requests {
		if _, err := io.WriteString(conn, text); err != nil {
			t.Fatal(err)
		}
		answers := strings.Count(text, "HTTP/1.1")
		for j := range answers {
			resp, err := http.ReadResponse(conn.Reader, nil)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(resp.Body)
			last := i == len(requests)-1 && j == answers-1
			if no := resp.StatusCode == http.StatusBadRequest; err != nil || no != (last && rejected) || no != resp.Close {
				t.Errorf("%q, request %d: %s %s, %v", requests, i, resp.Status, body, err)
			}
		}
	}
}

// net/http ignores a Transfer-Encoding in HTTP/1.0, and with it the body that holds the value.
func TestChunkedInHTTP10(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		answer := sendRaw(t, d.address, "PUT /v2/keys/a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n7\r\nvalue=1\r\n0\r\n\r\n")
		if !strings.HasPrefix(answer, "HTTP/1.0 400 ") || !strings.Contains(answer, "use HTTP/1.1") {
			t.Errorf("%s: %s", d.name, answer)
		}
	}
}
