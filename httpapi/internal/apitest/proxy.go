package apitest

import (
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// ProxyClient sends any request in one version of HTTP, as a proxy does. With HTTP/2 all share a connection.
type ProxyClient struct {
	*http.Transport
	t   *testing.T
	url string
}

// Open returns a response whose body is unread. header has names and values in turn.
func (c ProxyClient) Open(line string, body io.Reader, header ...string) *http.Response {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), Timeout)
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

// Expect checks that want is in the status, the body or the trailer of the response.
func (c ProxyClient) Expect(line, body, want string, header ...string) {
	c.t.Helper()
	resp := c.Open(line, strings.NewReader(body), header...)
	text, err := io.ReadAll(resp.Body)
	got := resp.Status + " " + string(text) + " code " + resp.Trailer.Get("Grpc-Status") + " " + resp.Trailer.Get("Grpc-Message")
	if err != nil || !strings.Contains(got, want) {
		c.t.Fatalf("%s over %s: got %.300q, %v; want %q", line, resp.Proto, got, err, want)
	}
}

// Call is Expect for a unary call.
func (c ProxyClient) Call(method string, request proto.Message, want string, header ...string) {
	c.t.Helper()
	message, _ := proto.Marshal(request)
	body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	c.Expect("POST "+method, string(body), want, append([]string{"Content-Type", "application/grpc", "Te", "trailers"}, header...)...)
}

// NewProxyClient returns a client of url for HTTP/1 or HTTP/2.
func NewProxyClient(t *testing.T, url string, version int) ProxyClient {
	transport := simtest.Transport(t, simtest.NetworkOf(t))
	transport.Protocols, transport.MaxConnsPerHost = new(http.Protocols), version-1
	transport.Protocols.SetHTTP1(version == 1)
	transport.Protocols.SetHTTP2(version == 2)
	transport.Protocols.SetUnencryptedHTTP2(version == 2)
	return ProxyClient{transport, t, url}
}
