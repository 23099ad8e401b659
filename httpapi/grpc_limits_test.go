package httpapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func testRequestSize(t *testing.T, node *cluster.Node) {
	const limit = 64 << 10
	c := apitest.DialGRPC(t, apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxRequestBytes: limit}}))
	for _, compressor := range []string{"identity", "gzip"} {
		for size, want := range map[int]string{
			1: "OK", limit - 100: "OK", limit: "InvalidArgument etcdserver: request is too large",
			limit + 512<<10: "ResourceExhausted grpc: received message",
		} {
			apitest.ExpectStatus(t, fmt.Sprint(size, " bytes, ", compressor), c.PutKey(size, grpc.UseCompressor(compressor)), want)
		}
	}
}

func testCallsInFlight(t *testing.T, node *cluster.Node) {
	entered, release := make(chan struct{}), make(chan struct{})
	address := apitest.Serve(t, &faultyNode{Node: node, put: func(context.Context, *pb.PutRequest) error {
		close(entered)
		<-release
		return nil
	}}, httpapi.Config{Admission: admission.Limits{InFlight: 1}})
	c := apitest.DialGRPC(t, address)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer close(release)

	// Neither a stream nor a call that waits for a lock takes the only slot.
	c.WatchKey(c.Ctx)
	lock := &v3lockpb.LockRequest{Name: c.Key()}
	apitest.ExpectStatus(t, "lock", apitest.ErrOf(v3lockpb.NewLockClient(c).Lock(c.Ctx, lock)), "OK")
	waiting, giveUp := context.WithCancel(c.Ctx)
	defer giveUp()
	calls.Go(func() { _, _ = v3lockpb.NewLockClient(c).Lock(waiting, lock) })
	poll.Until(t, "the second lock waits", func() bool {
		r, err := c.Range(c.Ctx, &pb.RangeRequest{Key: append(c.Key(), '/'), RangeEnd: append(c.Key(), '0')})
		apitest.ExpectStatus(t, "range", err, "OK")
		return r.Count == 2
	})
	poll.Until(t, "a put takes the slot", func() bool { // the last range may hold it a moment beyond its response
		rejected := make(chan error, 1)
		calls.Go(func() { rejected <- c.PutKey(1) })
		select {
		case <-entered:
			return true
		case err := <-rejected:
			t.Logf("put: %v", err)
			return false
		}
	})
	apitest.ExpectStatus(t, "get", c.GetKey(), "Unavailable too many requests are in flight: --max-inflight-requests is 1")
	if resp, body := apitest.Request(t, address, "GET", "/v2/keys/", ""); !strings.Contains(body, "--max-inflight-requests") {
		t.Errorf("v2 does not share the limit: %s %s", resp.Status, body)
	}
	apitest.ExpectStatus(t, "a health check", apitest.ErrOf(healthpb.NewHealthClient(c).Check(c.Ctx, &healthpb.HealthCheckRequest{})), "OK")

	slow := apitest.DialGRPC(t, apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{Rate: 1}}))
	poll.Until(t, "the rate is exceeded", func() bool { return strings.Contains(fmt.Sprint(slow.GetKey()), "--max-request-rate is 1") })
}

// dialHTTP2 opens a connection and sends start on it.
func dialHTTP2(t *testing.T, address, start string) net.Conn {
	t.Helper()
	conn, err := simtest.NetworkOf(t).Dial(t.Context(), address)
	if err == nil {
		t.Cleanup(func() { _ = conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(apitest.Timeout))
		_, err = io.WriteString(conn, start)
	}
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

const prefaceAndSettings = http2.ClientPreface + "\x00\x00\x00\x04\x00\x00\x00\x00\x00"

func testTimeLimits(t *testing.T, node *cluster.Node) {
	const soon = 20 * time.Millisecond
	for start, limits := range map[string]httpserver.Limits{
		"PR":                {HeaderTimeout: soon},
		http2.ClientPreface: {HeaderTimeout: soon},
		prefaceAndSettings:  {IdleTimeout: soon},
	} {
		if _, err := io.Copy(io.Discard, dialHTTP2(t, apitest.Serve(t, node, httpapi.Config{Limits: limits}), start)); os.IsTimeout(err) {
			t.Errorf("a connection that is silent after %q stays open", start)
		}
	}
	c := apitest.DialGRPC(t, apitest.Serve(t, node, httpapi.Config{BodyGrace: soon}))
	silent, err := c.NewStream(c.Ctx, &grpc.StreamDesc{ClientStreams: true}, pb.KV_Put_FullMethodName)
	apitest.ExpectStatus(t, "opening a call", err, "OK")
	apitest.ExpectStatus(t, "a call without a request", silent.RecvMsg(&pb.PutResponse{}), "DeadlineExceeded the request has not arrived in time")
}

// Pings without a call are answered. Only those that come too often end the connection.
func testIdlePings(t *testing.T, node *cluster.Node) {
	const pings = 10
	for minTime, welcome := range map[time.Duration]bool{time.Nanosecond: true, time.Hour: false} {
		conn := dialHTTP2(t, apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{PingMinTime: minTime}}), prefaceAndSettings)
		framer, answered := http2.NewFramer(conn, conn), 0
		for err := framer.WritePing(false, [8]byte{}); err == nil && answered < pings; {
			var frame http2.Frame
			if frame, err = framer.ReadFrame(); err == nil && frame.Header().Type == http2.FramePing {
				answered++
				err = framer.WritePing(false, [8]byte{})
			}
		}
		if welcome != (answered == pings) {
			t.Errorf("with a minimum time of %v, %d of %d pings were answered", minTime, answered, pings)
		}
	}
}

// Requests that do not fit into the budget together take turns, and none is rejected.
func testLargeRequestsQueue(t *testing.T, node *cluster.Node) {
	const size = 100 << 10
	var held atomic.Int64
	c := apitest.DialGRPC(t, apitest.Serve(t, &faultyNode{Node: node, put: func(_ context.Context, r *pb.PutRequest) error {
		defer held.Add(-1)
		if n := held.Add(1); n > 3 {
			return fmt.Errorf("%d requests are in memory", n)
		}
		r.Value = nil
		time.Sleep(10 * time.Millisecond)
		return nil
	}}, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 10 * size}}))
	var puts sync.WaitGroup
	for range 32 {
		puts.Go(func() {
			if err := c.PutKey(size); err != nil {
				t.Error(err)
			}
		})
	}
	puts.Wait()
}

// Responses count until they are written, and a client that reads none loses its connection.
func testUnreadResponses(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20, WriteTimeout: time.Second}})
	c, stalled := apitest.DialGRPC(t, address), apitest.DialGRPC(t, address)
	apitest.ExpectStatus(t, "put", c.PutKey(1<<20), "OK")
	var unread []grpc.ClientStream
	poll.Until(t, "unread responses exhaust the budget", func() bool {
		stream, err := stalled.NewStream(stalled.Ctx, &grpc.StreamDesc{}, pb.KV_Range_FullMethodName)
		if err == nil && stream.SendMsg(&pb.RangeRequest{Key: c.Key()}) == nil {
			if header, _ := stream.Header(); header != nil {
				unread = append(unread, stream)
				return false
			}
		}
		return true
	})
	if len(unread) > 8 {
		t.Errorf("%d responses of 1 MiB are held in a budget of 8 MiB", len(unread))
	}
	apitest.ExpectStatus(t, "a small call of another client", apitest.ErrOf(c.Range(c.Ctx, &pb.RangeRequest{Key: c.Key(), KeysOnly: true})), "OK")
	poll.Until(t, "the memory is free again", func() bool { return c.GetKey() == nil })
	if err := unread[0].RecvMsg(&pb.RangeResponse{}); status.Code(err) != codes.Unavailable {
		t.Errorf("an unread response: %v", err)
	}
}

func testCallsAreRecorded(t *testing.T, node *cluster.Node) {
	const traceID = "0af7651916cd43dd8448eb211c80319c"
	auditFile, logFile := filepath.Join(t.TempDir(), "audit"), filepath.Join(t.TempDir(), "log")
	trail, err := audit.Open(auditFile, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(logFile)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	spans := tracetest.NewSpanRecorder()
	address := apitest.Serve(t, node, httpapi.Config{Audit: trail, Observer: observe.New(observe.Config{
		Logger: zerolog.New(log), AccessLog: true, Tracer: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer(""),
	})})
	c := apitest.DialGRPC(t, address)
	named := metadata.AppendToOutgoingContext(c.Ctx, "x-request-id", "mine", "traceparent", "00-"+traceID+"-b7ad6b7169203331-01")
	put := &pb.PutRequest{Key: []byte("recorded\xff"), Value: []byte("secret"), Lease: 7}
	apitest.ExpectStatus(t, "put", apitest.ErrOf(c.Put(named, put)), "NotFound")
	apitest.ExpectMetric(t, address, `grpc_server_handled_total{grpc_code="NotFound",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1`)
	apitest.ExpectMetric(t, address, `witan_http_requests_total{code="404",method="POST",route="grpc"} 1`)
	apitest.Request(t, address, "POST", "/v3/kv/txn", `{"failure":[{"request_txn":{"success":[{"request_delete_range":{"key":"YQ==","range_end":"Yg=="}}]}}]}`)
	apitest.ExpectMetric(t, address, `witan_http_requests_total{code="200",method="POST",route="/v3/kv/txn"} 1`)
	c.WatchKey(c.Ctx)
	trail.Close()

	entries, _ := os.ReadFile(auditFile)
	var got []string
	for line := range strings.Lines(string(entries)) {
		var e audit.Entry
		if err := json.Unmarshal([]byte(line), &e); err != nil || strings.Contains(line, "secret") {
			t.Errorf("%s: %v", line, err)
		}
		got = append(got, fmt.Sprint(e.Call, " ", e.Key, e.Keys, " ", e.Outcome, " ", e.Code, " ", e.RequestID == "mine"))
	}
	want := `/etcdserverpb.KV/Put "recorded\xff"[] refused NotFound true
/etcdserverpb.KV/Txn [a..b] ok OK false
/etcdserverpb.Watch/Watch TestGRPC/records[] ok  false`
	if strings.Join(got, "\n") != want {
		t.Errorf("audit log:\n%s\nwant:\n%s", strings.Join(got, "\n"), want)
	}
	poll.Until(t, "the put has a span in its client's trace", func() bool {
		return slices.ContainsFunc(spans.Ended(), func(span sdktrace.ReadOnlySpan) bool {
			return span.Name() == "etcdserverpb.KV/Put" && span.SpanContext().TraceID().String() == traceID
		})
	})
	poll.Until(t, "the call is in the access log", func() bool {
		lines, _ := os.ReadFile(logFile)
		return strings.Contains(string(lines), `"requestId":"mine","method":"POST","path":"/etcdserverpb.KV/Put"`) &&
			strings.Contains(string(lines), `"code":"NotFound","traceId":"`+traceID)
	})
}
