package grpcserver

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// Call is one gRPC call, as a stream even if its method is unary. One goroutine may receive while
// another sends.
type Call struct {
	grpc.ServerStream

	Method string       // such as /etcdserverpb.KV/Range
	Route  *route.Route // never nil

	ctx     context.Context
	conn    *conn
	wire    wire
	request *http.Request // made by Request

	prefix   [5]byte            // of the message that is being received: whether it is compressed, and its length
	share    budget.QueuedShare // holds the only request of a call until the call ends
	received int                // bytes of that request which the limiter counts
	unary    budget.Request     // the context of a method with one request and one response
	out      Message            // that is being sent

	paced    pacedStream
	largest  int   // of the messages that have needed a turn; owned by the sender
	reserved *turn // for the next message; owned by the sender

	sending *[]byte // the buffer that the sender holds, if it is counted in conn.unsent; owned by the sender

	sent    atomic.Int64 // bytes of messages
	aborted atomic.Pointer[error]
}

// Context implements grpc.ServerStream.
func (c *Call) Context() context.Context { return c.ctx }

// SetContext replaces the call's context by one that derives from it.
func (c *Call) SetContext(ctx context.Context) { c.ctx = ctx }

// Client returns the client's IP address.
func (c *Call) Client() string { return strings.Trim(c.conn.host, "[]") }

// Sent returns the bytes of the messages that were sent so far.
func (c *Call) Sent() int { return int(c.sent.Load()) }

// Abort ends the call with err, which is a gRPC status. It cancels the call's context, and interrupts
// RecvMsg and SendMsg. Any goroutine may call it.
func (c *Call) Abort(err error) {
	if c.aborted.CompareAndSwap(nil, &err) {
		_ = c.wire.WriteStatus(status.Convert(err)) // the client may be gone
	}
}

// Request describes the call as a request without a body, for the access log, the audit log and spans.
// It is too costly to make for calls that need none of those.
func (c *Call) Request() *http.Request {
	if c.request == nil {
		header := http.Header{}
		md, _ := metadata.FromIncomingContext(c.ctx)
		for name, values := range md {
			header[http.CanonicalHeaderKey(name)] = values
		}
		c.request = &http.Request{
			Method: http.MethodPost, URL: &url.URL{Path: c.Method}, ProtoMajor: 2,
			Header: header, RemoteAddr: c.conn.remote, TLS: c.conn.TLSState(),
		}
	}
	return c.request.WithContext(c.ctx)
}

// Described reports whether Request has been called. The steps of the chain may then have added a
// request id and a trace context to its header.
func (c *Call) Described() bool { return c.request != nil }
