package apitest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// RawConn is a raw HTTP client that can send malformed requests.
type RawConn struct {
	net.Conn
	Reader *bufio.Reader
}

// HangUp closes c, which may be nil.
func (c *RawConn) HangUp() {
	if c != nil {
		_ = c.Close()
	}
}

// Do sends a request and returns the header of its response.
func (c *RawConn) Do(method, target, body string, headers []string) (*http.Response, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: witan\r\n", method, target)
	contentType := "application/x-www-form-urlencoded"
	for _, h := range headers {
		name, value, _ := strings.Cut(strings.TrimPrefix(h, "> "), ": ")
		if name == "Content-Type" {
			contentType = value
			continue
		}
		fmt.Fprintf(&b, "%s: %s\r\n", name, value)
	}
	if body != "" {
		if contentType != "-" {
			fmt.Fprintf(&b, "Content-Type: %s\r\n", contentType)
		}
		fmt.Fprintf(&b, "Content-Length: %d\r\n", len(body))
	}
	b.WriteString("\r\n" + body)
	if _, err := io.WriteString(c, b.String()); err != nil {
		return nil, err
	}
	return http.ReadResponse(c.Reader, &http.Request{Method: method})
}

// Dial connects on the test's network.
func Dial(tb testing.TB, address string) (*RawConn, error) {
	c, err := simtest.NetworkOf(tb).Dial(tb.Context(), address)
	if err != nil {
		return nil, err
	}
	if err := c.SetDeadline(time.Now().Add(Timeout)); err != nil {
		return nil, err
	}
	return &RawConn{c, bufio.NewReader(c)}, nil
}

// OpenConn dials or fails the test.
func OpenConn(t *testing.T, address string) *RawConn {
	t.Helper()
	c, err := Dial(t, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.HangUp)
	return c
}
