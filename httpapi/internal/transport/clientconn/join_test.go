package clientconn

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// countedWrites counts the writes to a connection.
type countedWrites struct {
	net.Conn
	writes atomic.Int64
}

func (c *countedWrites) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

func TestExpectedBodyIsOneWrite(t *testing.T) {
	text := strings.Repeat("0123456789", 20_000)
	s := httpserver.New(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size, _ := strconv.Atoi(r.URL.RawQuery)
		w.Header().Set("Content-Length", r.URL.RawQuery)
		ExpectBody(r, size)
		_, _ = w.Write([]byte(text[:size]))
	}), t.Context(), httpserver.Limits{}.WithDefaults(), zerolog.Nop())
	l := NewListener()
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close() })
	client, server := net.Pipe()
	_ = client.SetDeadline(time.Now().Add(time.Minute))
	counted := &countedWrites{Conn: server}
	l.HandOff(counted, nil, nil, time.Minute, nil)

	answers := bufio.NewReader(client)
	for _, tt := range []struct {
		method       string
		size, writes int
	}{
		{"GET", 10, 1}, {"GET", httpBuffer, 2}, {"GET", httpBuffer + 1, 1}, {"HEAD", 10_000, 1}, {"GET", 10_000, 1},
		{"GET", 64 << 10, 1}, {"GET", len(text), 2}, {"GET", 10, 1},
	} {
		mustWrite(t, client, fmt.Sprintf("%s /?%d HTTP/1.1\r\nHost: x\r\n\r\n", tt.method, tt.size))
		resp, err := http.ReadResponse(answers, &http.Request{Method: tt.method})
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		if writes := int(counted.writes.Swap(0)); err != nil || writes != tt.writes || tt.method == "GET" && string(body) != text[:tt.size] {
			t.Errorf("%+v: %d bytes in %d writes, %v", tt, len(body), writes, err)
		}
	}
}
