package httpapi_test

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// relayed returns a client whose connection goes to the relay.
func relayed(t *testing.T, address string) *apitest.GRPCClient {
	c := apitest.DialGRPC(t, address)
	c.Ctx = metadata.AppendToOutgoingContext(c.Ctx, "x-forwarded-for", "192.0.2.1")
	return c
}

// Calls and other requests share a connection of either version.
func testRelay(t *testing.T, node *cluster.Node) {
	member := apitest.Serve(t, node, httpapi.Config{})
	for _, address := range []string{member, apitest.ServeGateway(t, member)} {
		for version := 1; version <= 2; version++ {
			c, large := apitest.NewProxyClient(t, "http://"+address, version), strings.Repeat("v", 300<<10)
			c.Call(pb.KV_Put_FullMethodName, &pb.PutRequest{Key: []byte("relay//a"), Value: []byte(large)}, "code 0", "Via", "2 proxy")
			c.Expect("GET /v3/keys/relay%2F%2Fa", "", large)
			c.Call(pb.KV_Range_FullMethodName, &pb.RangeRequest{}, "code 3 etcdserver: key is not provided")
			longPoll := c.Open("GET /v2/keys/relay?wait=true&stream=true", nil)
			c.Expect("PUT /v2/keys/relay", "value=new", `"value":"new"`, "Content-Type", "application/x-www-form-urlencoded")
			if event, err := bufio.NewReader(longPoll.Body).ReadString('\n'); !strings.Contains(event, `"value":"new"`) {
				t.Fatalf("the event over HTTP/%d: %q, %v", version, event, err)
			}
		}
		c := relayed(t, address)
		watch := c.WatchKey(c.Ctx)
		apitest.ExpectStatus(t, "put", c.PutKey(100<<10), "OK")
		apitest.ExpectStatus(t, "its event", apitest.ErrOf(watch.Recv()), "OK")
	}
}

// A client sees each of its settings acknowledged once, and only a proxy gets the relay's as well.
func testRelayTakesOnlyProxies(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	for via, want := range map[string]int{"": 1, "2 witan-1": 1, "2 proxy": 2} {
		conn := dialHTTP2(t, address, prefaceAndSettings)
		framer := http2.NewFramer(conn, conn)
		block := "\x83\x86\x04\x04/a/b\x01\x01h\x0f\x10\x10application/grpc" // POST, http, :path, :authority, content-type
		if via != "" {
			block += "\x0f\x2d" + string(rune(len(via))) + via
		}
		var settings, acks int
		for answered := false; !answered; {
			frame, err := framer.ReadFrame()
			if err != nil {
				t.Fatal(err)
			}
			switch f, ok := frame.(*http2.SettingsFrame); {
			case !ok:
				answered = frame.Header().Type == http2.FrameHeaders
			case f.IsAck():
				if acks++; acks == 1 { // grpc-go's settings are acknowledged only after the request
					_ = framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: []byte(block), EndHeaders: true, EndStream: true})
					_ = framer.WriteSettingsAck()
				}
			default:
				settings++
			}
		}
		if settings != want || acks != 1 {
			t.Errorf("Via %q: %d settings and %d acknowledgements, want %d and 1", via, settings, acks, want)
		}
	}
}

func testRelayKeepsLimits(t *testing.T, node *cluster.Node) {
	put := &pb.PutRequest{Key: []byte(t.Name()), Value: make([]byte, 2<<10)}
	for version := 1; version <= 2; version++ {
		limits := httpserver.Limits{MaxRequestBytes: 1 << 10, MaxBodyBytes: 1 << 10}
		c := apitest.NewProxyClient(t, "http://"+apitest.Serve(t, node, httpapi.Config{Limits: limits}), version)
		c.Expect("PUT /v3/keys/limit", string(put.Value), "--max-body-bytes")
		c.Call(pb.KV_Put_FullMethodName, put, "request is too large")
	}
	full := apitest.NewProxyClient(t, "http://"+apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 1}}), 2)
	unfinished, sender := io.Pipe()
	defer sender.Close()
	go func() { _, _ = io.WriteString(sender, `{"create_request":{"key":"YQ=="}}`+"\n") }()
	full.Open("POST /v3/watch", unfinished)
	full.Expect("PUT /v3/keys/limit", "v", "503")

	slow := relayed(t, apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{Rate: 1}}))
	poll.Until(t, "the rate is exceeded", func() bool {
		err := slow.GetKey()
		return err != nil && strings.Contains(err.Error(), "--max-request-rate")
	})
}

// The server of gRPC checks neither hosts nor origins, so no request of a web page may reach it.
func testRelayRejectsPages(t *testing.T, node *cluster.Node) {
	url, put := "http://"+apitest.Serve(t, node, httpapi.Config{Hosts: listedHosts("witan.example")}), &pb.PutRequest{Key: []byte(t.Name())}
	apitest.NewProxyClient(t, url, 1).Call(pb.KV_Put_FullMethodName, put, "--host-whitelist", "Te", "")
	for version := 1; version <= 2; version++ {
		c := apitest.NewProxyClient(t, url, version)
		c.Expect("GET /version", "", "--host-whitelist")
		c.Call(pb.KV_Put_FullMethodName, put, "--host-whitelist", "Origin", "http://page.example")
		c.Call(pb.KV_Put_FullMethodName, put, "code 0")
	}
}

// Watches through the relay end in order, and do not hold up the server.
func testRelayStops(t *testing.T, node *cluster.Node) {
	server, address := serveWith(t, node, time.Hour)
	c := relayed(t, address)
	watch, longPoll := c.WatchKey(c.Ctx), apitest.NewProxyClient(t, "http://"+address, 2).Open("GET /v2/keys/never?wait=true", nil)
	if err := server.Close(c.Ctx); err != nil {
		t.Fatal(err)
	}
	apitest.ExpectStatus(t, "the watch", apitest.ErrOf(watch.Recv()), "Unavailable etcdserver: server stopped")
	if body, err := io.ReadAll(longPoll.Body); len(body) > 0 || err != nil {
		t.Errorf("the long poll: %q, %v", body, err)
	}
}
