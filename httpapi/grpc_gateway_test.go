package httpapi_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func testGatewayForwardsCalls(t *testing.T, node *cluster.Node) {
	seen := make(chan string, 1)
	s := httpapi.NewServer(&faultyNode{Node: node, put: func(ctx context.Context, _ *pb.PutRequest) error {
		md, _ := metadata.FromIncomingContext(ctx)
		_, limited := ctx.Deadline()
		seen <- fmt.Sprint(md["token"], md["x-forwarded-for"], len(md["via"]), limited)
		return grpc.SetTrailer(ctx, metadata.Pairs("last", "word"))
	}}, httpapi.Config{})
	c := apitest.DialGRPC(t, apitest.ServeGateway(t, apitest.Run(t, s)))
	c.Ctx = metadata.AppendToOutgoingContext(c.Ctx, "token", "abc")
	if r, err := healthpb.NewHealthClient(c).Check(c.Ctx, &healthpb.HealthCheckRequest{}); r.GetStatus() != healthpb.HealthCheckResponse_SERVING {
		t.Errorf("health: %v, %v", r, err)
	}
	open := c.WatchKey(c.Ctx)
	var trailer metadata.MD
	apitest.ExpectStatus(t, "put", c.PutKey(300<<10, grpc.Trailer(&trailer), grpc.UseCompressor("gzip")), "OK")
	if got := fmt.Sprint(<-seen, trailer["last"]); got != "[abc] ["+clientIP(t)+"] 1 true[word]" {
		t.Errorf("metadata, deadline and trailer: %s", got)
	}
	if r, err := open.Recv(); err != nil || len(r.Events[0].Kv.Value) != 300<<10 {
		t.Errorf("the event: %v", err)
	}
	apitest.ExpectStatus(t, "a refusal", apitest.ErrOf(c.Range(c.Ctx, &pb.RangeRequest{})), "InvalidArgument etcdserver: key is not provided")

	renewals, err := pb.NewLeaseClient(c).LeaseKeepAlive(c.Ctx)
	apitest.ExpectStatus(t, "a stream that is half closed", errors.Join(err, renewals.Send(&pb.LeaseKeepAliveRequest{ID: 1}), renewals.CloseSend()), "OK")
	apitest.ExpectStatus(t, "its response", apitest.ErrOf(renewals.Recv()), "OK")
	if _, err := renewals.Recv(); !errors.Is(err, io.EOF) {
		t.Errorf("its end: %v", err)
	}
	apitest.ExpectStatus(t, "closing the member", s.Close(c.Ctx), "OK")
	apitest.ExpectStatus(t, "the watch", apitest.ErrOf(open.Recv()), "Unavailable etcdserver: server stopped")
	apitest.ExpectStatus(t, "get", c.GetKey(), "Unavailable proxy: unable to get response from 1 endpoint(s)")
}

// A call passes members that are down or starting. One that has reached a member moves only if it is a read.
func testGatewayFailsOver(t *testing.T, node *cluster.Node) {
	good, starting := "http://"+apitest.Serve(t, node, httpapi.Config{}), "http://"+apitest.Run(t, httpapi.NewStartingServer(httpapi.Config{}))
	down := "http://" + simtest.NetworkOf(t).FreeAddress()
	for range 4 { // the order of the members is random
		apitest.ExpectStatus(t, "put", apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{}, down, starting, good)).PutKey(1), "OK")
	}
	apitest.ExpectStatus(t, "put", apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{}, down, starting)).PutKey(1), "Unavailable the member has not started yet")

	var calls atomic.Int64
	crashing := func() string {
		l := simtest.Listen(t, simtest.NetworkOf(t))
		s := &http.Server{Protocols: new(http.Protocols)}
		s.Protocols.SetUnencryptedHTTP2(true)
		s.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1); _ = s.Close() })
		go func() { _ = s.Serve(l) }()
		t.Cleanup(func() { _ = s.Close() })
		return "http://" + l.Addr().String()
	}
	c := apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{}, crashing(), crashing()))
	apitest.ExpectStatus(t, "put", c.PutKey(1), "Unavailable proxy: no answer came from")
	if n := calls.Swap(0); n != 1 {
		t.Errorf("a put reached %d members", n)
	}
	c = apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{}, crashing(), crashing()))
	apitest.ExpectStatus(t, "get", c.GetKey(), "Unavailable proxy: unable to get response from 2 endpoint(s)")
	if n := calls.Load(); n != 2 {
		t.Errorf("a get reached %d members", n)
	}
}

func testReadOnlyGateway(t *testing.T, node *cluster.Node) {
	const rejected = "Unimplemented this gateway is for reading only"
	address := apitest.ServeGatewayWith(t, gateway.Config{ReadOnly: true}, "http://"+apitest.Serve(t, node, httpapi.Config{}))
	c := apitest.DialGRPC(t, address)
	nested := func(op *pb.RequestOp) error {
		inner := &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Failure: []*pb.RequestOp{op}}}
		return apitest.ErrOf(c.Txn(c.Ctx, &pb.TxnRequest{Compare: []*pb.Compare{{Key: c.Key()}}, Success: []*pb.RequestOp{{Request: inner}}}))
	}
	c.WatchKey(c.Ctx)
	apitest.ExpectStatus(t, "get", c.GetKey(), "OK")
	apitest.ExpectStatus(t, "put", c.PutKey(1), rejected)
	apitest.ExpectStatus(t, "an inner range", nested(&pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: c.Key()}}}), "OK")
	apitest.ExpectStatus(t, "an inner put", nested(&pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: c.Key()}}}), rejected)
	apitest.ExpectStatus(t, "alarm list", apitest.ErrOf(pb.NewMaintenanceClient(c).Alarm(c.Ctx, &pb.AlarmRequest{})), "OK")
	apitest.ExpectStatus(t, "alarm disarm", apitest.ErrOf(pb.NewMaintenanceClient(c).Alarm(c.Ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE})), rejected)
	for line, want := range map[string]int{
		`POST /v3/kv/range {"key":"YQ=="}`:                                                                 http.StatusOK,
		`POST /v3beta/kv/put {"key":"YQ=="}`:                                                               http.StatusNotImplemented,
		`POST /v3/kv/txn {"success":[{"request_range":{"key":"YQ=="}}]}`:                                   http.StatusOK,
		`POST /v3/kv/txn {"failure":[{"requestTxn":{"success":[{"requestDeleteRange":{"key":"YQ=="}}]}}]}`: http.StatusNotImplemented,
		`POST /v3/maintenance/alarm `:                                                                      http.StatusOK,
		`POST /v3/maintenance/alarm {"action":1}`:                                                          http.StatusNotImplemented,
		`GET /v3/lease/keepalive `:                                                                         http.StatusNotImplemented,
		`PUT /v3/keys/a x`:                                                                                 http.StatusNotImplemented,
	} {
		parts := strings.SplitN(line, " ", 3)
		if resp, body := apitest.Request(t, address, parts[0], parts[1], parts[2]); resp.StatusCode != want || strings.Contains(body, "reading only") == (want == http.StatusOK) {
			t.Errorf("%s: %s %s", line, resp.Status, body)
		}
	}
}

func testGatewayForwardsJSONStreams(t *testing.T, node *cluster.Node) {
	const key, create = "/v3/keys//json/../gateway", `{"create_request":{"key":"L2pzb24vLi4vZ2F0ZXdheQ=="}}`
	address := apitest.ServeGateway(t, apitest.Serve(t, node, httpapi.Config{}))
	socket := apitest.DialSocket(t, address, "/v3/watch")
	conn := dialHTTP2(t, address, fmt.Sprintf("POST /v3/watch HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(create), create))
	chunks := bufio.NewReader(conn)
	for line := ""; line != "\r\n"; {
		var err error
		if line, err = chunks.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	// expect reads a message from both streams. Over HTTP it must be exactly one chunk.
	expect := func(text string) {
		t.Helper()
		line, _ := chunks.ReadString('\n')
		size, _ := strconv.ParseInt(strings.TrimSpace(line), 16, 32)
		chunk := make([]byte, size+2)
		if _, err := io.ReadFull(chunks, chunk); err != nil || !strings.Contains(string(chunk), text) || !strings.HasSuffix(string(chunk), "}\n\r\n") {
			t.Fatalf("want a whole message with %s, got %.200q, %v", text, chunk, err)
		}
		var message string
		if err := websocket.Message.Receive(socket, &message); err != nil || !strings.Contains(message, text) {
			t.Fatalf("WebSocket: want %s, got %.200q, %v", text, message, err)
		}
	}
	send := func(message string) {
		fmt.Fprintf(conn, "%x\r\n%s\r\n", len(message), message)
		fmt.Fprint(socket, message)
	}
	fmt.Fprint(socket, create)
	expect(`"created":true`)
	apitest.Request(t, address, "PUT", key, strings.Repeat("v", 100<<10))
	expect(`"events"`)
	send(`{"cancel_request":{}}`)
	expect(`"canceled":true`)
}

// A gateway speaks TLS with a certificate to a member that needs one. A revoked one ends open streams.
func testGRPCOverTLS(t *testing.T, node *cluster.Node) {
	ca := tlstest.NewCA(t)
	own, client := ca.Issue("member"), ca.Issue("client")
	crl := ca.Revoke()
	load := func(c tlsconn.Config) *tlsconn.Credentials {
		loaded, err := tlsconn.Load(c)
		if err != nil {
			t.Fatal(err)
		}
		return loaded
	}
	port := load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, CRLFile: crl, Listens: true})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := apitest.RunOn(t, httpapi.NewServer(node, httpapi.Config{}), port.Listen(l, false))

	outgoing := load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File})
	apitest.ExpectStatus(t, "through a gateway", apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{ClientTLS: outgoing}, "https://"+address)).PutKey(1), "OK")
	apitest.ExpectStatus(t, "through one without the CA", apitest.DialGRPC(t, apitest.ServeGatewayWith(t, gateway.Config{}, "https://"+address)).PutKey(1), "Unavailable proxy: unable")

	c := apitest.DialGRPC(t, address, grpc.WithTransportCredentials(credentials.NewTLS(ca.ClientConfig(client))))
	open := c.WatchKey(c.Ctx)
	apitest.ExpectStatus(t, "put", c.PutKey(100<<10), "OK")
	apitest.ExpectStatus(t, "its event", apitest.ErrOf(open.Recv()), "OK")
	if err := os.Rename(ca.Revoke(client), crl); err != nil {
		t.Fatal(err)
	}
	port.Reload(time.Now(), true)
	apitest.ExpectStatus(t, "the watch of a revoked client", apitest.ErrOf(open.Recv()), "Unavailable")
}
