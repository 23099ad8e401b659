package clientconn

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// monitoredRequest returns a request on an in-memory connection, and both ends of the connection.
func monitoredRequest(t *testing.T) (r *http.Request, client, server net.Conn) {
	client, server = net.Pipe()
	server = &bufferedConn{Conn: server}
	t.Cleanup(func() { _ = server.Close() })
	s := httpserver.New(nil, t.Context(), httpserver.Limits{}, zerolog.Nop())
	ConfigureServer(s)
	return new(http.Request).WithContext(s.ConnContext(context.Background(), server)), client, server
}

func TestDisconnectCancelsOnlySlowRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, client, _ := monitoredRequest(t)
		_ = client.Close()
		for range 5 {
			stop := CancelOnDisconnect(r)
			time.Sleep(slowRequest * 9 / 10)
			stop()
		}
		begun := time.Now()
		defer CancelOnDisconnect(r)()
		<-r.Context().Done()
		const beat = 100 * time.Millisecond // by which each tick may be late
		if took := time.Since(begun); took < slowRequest || took > 2*(slowRequest+beat) {
			t.Errorf("canceled after %v", took)
		}
	})
}

// Bytes that arrive during a slow request neither cancel it nor get lost.
func TestPipeliningBehindASlowRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, client, server := monitoredRequest(t)
		for _, next := range []string{"next", strings.Repeat("next ", MaxPipelined)} {
			stop := CancelOnDisconnect(r)
			go func() { _, _ = io.WriteString(client, next) }()
			time.Sleep(3 * slowRequest)
			stop()
			got := make([]byte, len(next))
			if _, err := io.ReadFull(server, got); string(got) != next || r.Context().Err() != nil {
				t.Errorf("%d bytes: read %.20q, %v; context: %v", len(next), got, err, r.Context().Err())
			}
		}
	})
}

func TestCancelOnDisconnectDoesNotAllocate(t *testing.T) {
	r, _, _ := monitoredRequest(t)
	if n := testing.AllocsPerRun(10_000, func() { CancelOnDisconnect(r)() }); n != 0 {
		t.Errorf("%v allocations per request", n)
	}
}
