package grpcserver

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
)

// newTestServer returns a server for a synctest bubble.
func newTestServer(t *testing.T, h Handler) *Server { return newTestServerWithin(t, 0, h) }

func newTestServerWithin(t *testing.T, memoryLimit int64, h Handler) *Server {
	limits := httpserver.Limits{}.WithDefaults()
	s := New(Config{
		HTTP1: httpserver.New(http.NotFoundHandler(), t.Context(), limits, zerolog.Nop()), Handler: h, Observer: observe.New(observe.Config{}),
		Limiter: admission.New(admission.Limits{}), Memory: limits.NewBudget(memoryLimit), Limits: limits,
		Pauses: clientconn.WatchPauses(t.Context()),
	})
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

// rawClient speaks HTTP/2 by hand. It responds to nothing, so it is like a client that has not read a GOAWAY yet.
type rawClient struct {
	*http2.Framer
	greeted  chan struct{} // closed by the server's settings
	statuses chan string   // of calls; closed with the connection
}

func connectRaw(t *testing.T, s *Server, settings ...http2.Setting) *rawClient {
	near, far := net.Pipe()
	t.Cleanup(func() { _ = near.Close() })
	c := &rawClient{http2.NewFramer(near, near), make(chan struct{}), make(chan string, 1)}
	c.ReadMetaHeaders = hpack.NewDecoder(headerTableSize, nil)
	go s.Take(far, []byte(http2.ClientPreface))
	go c.read()
	if err := c.WriteSettings(settings...); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *rawClient) read() {
	defer close(c.statuses)
	for frame, err := c.ReadFrame(); err == nil; frame, err = c.ReadFrame() {
		if settings, ok := frame.(*http2.SettingsFrame); ok && !settings.IsAck() {
			close(c.greeted)
		}
		if trailer, ok := frame.(*http2.MetaHeadersFrame); ok && trailer.StreamEnded() {
			for _, field := range trailer.Fields {
				if field.Name == "grpc-status" {
					c.statuses <- field.Value
				}
			}
		}
	}
}

func (c *rawClient) put(t *testing.T) {
	t.Helper()
	c.call(t, pb.KV_Put_FullMethodName)
}

func (c *rawClient) call(t *testing.T, method string) {
	t.Helper()
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for _, f := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", method}, {":authority", "a"}, {"content-type", "application/grpc"}} {
		_ = encoder.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]})
	}
	if err := c.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: true}); err != nil {
		t.Fatal(err)
	}
}

func TestCloseWaitsForALateCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, func(*Call) error {
			<-time.After(2 * closeGrace)
			return nil
		})
		c := connectRaw(t, s)
		synctest.Wait()
		closed := make(chan error)
		go func() { closed <- s.Close(t.Context()) }()
		<-time.After(closeGrace / 2)
		c.put(t)
		if status := <-c.statuses; status != "0" {
			t.Errorf("the call ended with the status %q", status)
		}
		if err := <-closed; err != nil {
			t.Error(err)
		}
	})
}

func TestHoldHandshakes(t *testing.T) {
	const hold = time.Second
	for name, test := range map[string]struct {
		event func(*testing.T, *Server, *rawClient) // after half of the hold
		want  time.Duration
	}{
		"until the limit": {func(*testing.T, *Server, *rawClient) {}, hold},
		"until ready":     {func(_ *testing.T, s *Server, _ *rawClient) { s.Ready() }, hold / 2},
		"until a request": {func(t *testing.T, _ *Server, c *rawClient) { c.put(t) }, hold / 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, func(*Call) error { return nil })
				s.HoldHandshakes(hold)
				begin := time.Now()
				c := connectRaw(t, s)
				event := time.AfterFunc(hold/2, func() { test.event(t, s, c) })
				defer event.Stop()
				<-c.greeted
				if took := time.Since(begin); took != test.want {
					t.Errorf("the handshake took %v, want %v", took, test.want)
				}
				if name != "until a request" {
					c.put(t)
				}
				if status := <-c.statuses; status != "0" {
					t.Errorf("the call ended with the status %q", status)
				}
			})
		})
	}
}

func TestCCoreIsHeldUntilReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, func(*Call) error { return nil })
		s.HoldHandshakes(time.Second)
		begin := time.Now()
		time.AfterFunc(time.Hour, s.Ready)
		time.Sleep(time.Minute)
		c := connectRaw(t, s, http2.Setting{ID: http2.SettingEnablePush}, http2.Setting{ID: http2.SettingMaxConcurrentStreams})
		<-c.greeted
		c.put(t)
		if status, took := <-c.statuses, time.Since(begin); status != "0" || took != time.Hour {
			t.Errorf("the call ended with the status %q after %v", status, took)
		}
	})
}
