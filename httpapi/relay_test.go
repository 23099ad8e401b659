package httpapi_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/httpapi/tlsconn/tlstest"
	"github.com/witan-kv/witan/internal/poll"
	"github.com/witan-kv/witan/internal/simtest"
)

// proxyClient sends any request in one version of HTTP, as a proxy does. With HTTP/2 all share a connection.
type proxyClient struct {
	*http.Transport
	t   *testing.T
	url string
}

// newProxyClient returns a client of url for HTTP/1 or HTTP/2.
func newProxyClient(t *testing.T, url string, version int) proxyClient {
	transport := simtest.Transport(t, simtest.NetworkOf(t))
	transport.Protocols, transport.MaxConnsPerHost = new(http.Protocols), version-1
	transport.Protocols.SetHTTP1(version == 1)
	transport.Protocols.SetHTTP2(version == 2)
	transport.Protocols.SetUnencryptedHTTP2(version == 2)
	return proxyClient{transport, t, url}
}

// open returns a response whose body is unread. header has names and values in turn.
func (c proxyClient) open(line string, body io.Reader, header ...string) *http.Response {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), testTimeout)
	c.t.Cleanup(cancel)
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequestWithContext(ctx, method, c.url+path, body)
	for ; len(header) > 0; header = header[2:] {
		r.Header.Set(header[0], header[1])
	}
	resp, err := c.RoundTrip(r)
	if err != nil {
		c.t.Fatalf("%s: %v", line, err)
	}
	c.t.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// expect checks that want is in the status, the body or the trailer of the response.
func (c proxyClient) expect(line, body, want string, header ...string) {
	c.t.Helper()
	resp := c.open(line, strings.NewReader(body), header...)
	text, err := io.ReadAll(resp.Body)
	got := resp.Status + " " + string(text) + " code " + resp.Trailer.Get("Grpc-Status") + " " + resp.Trailer.Get("Grpc-Message")
	if err != nil || !strings.Contains(got, want) {
		c.t.Fatalf("%s over %s: got %.300q, %v; want %q", line, resp.Proto, got, err, want)
	}
}

// call is expect for a unary call.
func (c proxyClient) call(method string, request proto.Message, want string, header ...string) {
	c.t.Helper()
	message, _ := proto.Marshal(request)
	body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	c.expect("POST "+method, string(body), want, append([]string{"Content-Type", "application/grpc", "Te", "trailers"}, header...)...)
}

// relayed returns a client whose connection goes to the relay.
func relayed(t *testing.T, address string) *grpcClient {
	c := dialGRPC(t, address)
	c.ctx = metadata.AppendToOutgoingContext(c.ctx, "x-forwarded-for", "192.0.2.1")
	return c
}

// Calls and other requests share a connection of either version.
func testRelay(t *testing.T, node *cluster.Node) {
	member := serve(t, node, httpapi.Config{})
	for _, address := range []string{member, serveGateway(t, member, 0)} {
		for version := 1; version <= 2; version++ {
			c, large := newProxyClient(t, "http://"+address, version), strings.Repeat("v", 300<<10)
			c.call(pb.KV_Put_FullMethodName, &pb.PutRequest{Key: []byte("relay//a"), Value: []byte(large)}, "code 0", "Via", "2 proxy")
			c.expect("GET /v3/keys/relay%2F%2Fa", "", large)
			c.call(pb.KV_Range_FullMethodName, &pb.RangeRequest{}, "code 3 etcdserver: key is not provided")
			longPoll := c.open("GET /v2/keys/relay?wait=true&stream=true", nil)
			c.expect("PUT /v2/keys/relay", "value=new", `"value":"new"`, "Content-Type", "application/x-www-form-urlencoded")
			if event, err := bufio.NewReader(longPoll.Body).ReadString('\n'); !strings.Contains(event, `"value":"new"`) {
				t.Fatalf("the event over HTTP/%d: %q, %v", version, event, err)
			}
		}
		c := relayed(t, address)
		watch := c.watch(c.ctx)
		expectStatus(t, "put", c.put(100<<10), "OK")
		expectStatus(t, "its event", errOf(watch.Recv()), "OK")
	}
}

// A client sees each of its settings acknowledged once, and only a proxy gets the relay's as well.
func testRelayTakesOnlyProxies(t *testing.T, node *cluster.Node) {
	address := serve(t, node, httpapi.Config{})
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
		c := newProxyClient(t, "http://"+serve(t, node, httpapi.Config{Limits: limits}), version)
		c.expect("PUT /v3/keys/limit", string(put.Value), "--max-body-bytes")
		c.call(pb.KV_Put_FullMethodName, put, "request is too large")
	}
	full := newProxyClient(t, "http://"+serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 1}}), 2)
	unfinished, sender := io.Pipe()
	defer sender.Close()
	go func() { _, _ = io.WriteString(sender, `{"create_request":{"key":"YQ=="}}`+"\n") }()
	full.open("POST /v3/watch", unfinished)
	full.expect("PUT /v3/keys/limit", "v", "503")

	slow := relayed(t, serve(t, node, httpapi.Config{Admission: admission.Limits{Rate: 1}}))
	poll.Until(t, "the rate is exceeded", func() bool {
		err := slow.get()
		return err != nil && strings.Contains(err.Error(), "--max-request-rate")
	})
}

// The server of gRPC checks neither hosts nor origins, so no request of a web page may reach it.
func testRelayRefusesPages(t *testing.T, node *cluster.Node) {
	url, put := "http://"+serve(t, node, httpapi.Config{Hosts: []string{"witan.example"}}), &pb.PutRequest{Key: []byte(t.Name())}
	newProxyClient(t, url, 1).call(pb.KV_Put_FullMethodName, put, "--host-whitelist", "Te", "")
	for version := 1; version <= 2; version++ {
		c := newProxyClient(t, url, version)
		c.expect("GET /version", "", "--host-whitelist")
		c.call(pb.KV_Put_FullMethodName, put, "--host-whitelist", "Origin", "http://page.example")
		c.call(pb.KV_Put_FullMethodName, put, "code 0")
	}
}

// Watches through the relay end in order, and do not hold up the server.
func testRelayStops(t *testing.T, node *cluster.Node) {
	server, address := serveWith(t, node, time.Hour)
	c := relayed(t, address)
	watch, longPoll := c.watch(c.ctx), newProxyClient(t, "http://"+address, 2).open("GET /v2/keys/never?wait=true", nil)
	if err := server.Close(c.ctx); err != nil {
		t.Fatal(err)
	}
	expectStatus(t, "the watch", errOf(watch.Recv()), "Unavailable etcdserver: server stopped")
	if body, err := io.ReadAll(longPoll.Body); len(body) > 0 || err != nil {
		t.Errorf("the long poll: %q, %v", body, err)
	}
}

// listenTLS returns a listener that asks for certificates of ca.
func listenTLS(t *testing.T, ca *tlstest.CA) net.Listener {
	own := ca.Issue("member")
	port, err := tlsconn.Load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, Listens: true})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return port.Listen(l, true)
}
