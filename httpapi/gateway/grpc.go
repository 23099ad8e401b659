package gateway

import (
	"context"
	"errors"
	"io"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/grpcserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/refusal"
)

// call is a gRPC call that is being forwarded. Its messages are not decoded.
type call struct {
	*grpcserver.Call
	gateway *Gateway
	ctx     context.Context     // with the metadata for a member
	request *grpcserver.Message // the only one; nil if the client streams its requests
	reads   bool                // the call changes nothing

	began bool // a response has gone to the client, or a streamed request may have gone to a member
}

// forwardCall passes a gRPC call to the members, by the rules of forwarder.send. A stream is not resumed at
// another member: it ends with Unavailable, on which etcd's clients do that themselves.
func (g *Gateway) forwardCall(in *grpcserver.Call) error {
	md, _ := metadata.FromIncomingContext(in.Context())
	if g.isLoop(md["via"]) {
		return errLoop
	}
	c := &call{Call: in, gateway: g, reads: in.Route.Effect == route.Reads}
	c.ctx = metadata.NewOutgoingContext(in.Context(), c.rewrite(md))
	if !in.Route.Streams {
		c.request = new(grpcserver.Message)
		if err := in.RecvMsg(c.request); err != nil {
			return err
		}
		defer c.request.Data.Free()
		c.reads = c.reads || in.Route.Effect == route.ByRequest && onlyReads(in.Method, c.request.Data.Materialize())
	}
	if g.config.ReadOnly && !c.reads {
		return errReadOnly("this call")
	}
	if in.Route.Waits != route.Never {
		g.watchers.Add(1)
		defer g.watchers.Add(-1)
	}
	return c.send(g.endpoints.candidates())
}

// rewrite prepares the client's metadata for a member, as Gateway.rewrite does with a header.
func (c *call) rewrite(md metadata.MD) metadata.MD {
	delete(md, "grpc-accept-encoding") // it is about one connection
	md.Append("via", "2 "+c.gateway.name)
	md.Set("x-forwarded-for", strings.Join(append(md["x-forwarded-for"], c.Client()), ", "))
	if c.Described() {
		header := c.Request().Header
		for _, name := range []string{httpserver.HeaderRequestID, "Traceparent", "Tracestate"} {
			md.Set(name, header[name]...)
		}
	}
	return md
}

// send tries the candidates in order.
func (c *call) send(candidates []url.URL) error {
	if len(candidates) == 0 {
		return refusal.New(refusal.Unavailable, errNoEndpoints.Error())
	}
	var declined *result // the last one
	unreachable := &unreachableError{tried: len(candidates)}
	for _, member := range candidates {
		r := c.attempt(member)
		switch {
		case r.err == nil || c.ctx.Err() != nil: // a canceled call is not the member's failure
		case r.trailer[grpcserver.RetryAfter] != nil:
			c.gateway.forwarder.markFailed(member, errDeclined)
			if declined = &r; !c.began {
				continue
			}
		case r.broken:
			c.gateway.forwarder.markFailed(member, r.err)
			if !r.sent || c.reads && !c.began {
				unreachable.refusal = errors.New(status.Convert(r.err).Message())
				continue
			}
			if c.reads || c.request == nil {
				return refusal.Newf(refusal.Unreachable, "proxy: the stream from %s has broken; open it again", member.String())
			}
			return refusal.New(refusal.Unreachable, (&unknownOutcomeError{member: member.String(), err: r.err}).Error())
		}
		c.SetTrailer(r.trailer)
		return r.err
	}
	if declined != nil {
		c.SetTrailer(declined.trailer)
		return declined.err
	}
	return refusal.New(refusal.Unreachable, unreachable.Error())
}

// result is how a call to one member has ended.
type result struct {
	err     error
	trailer metadata.MD
	sent    bool // false if the member certainly did not receive the call
	broken  bool // err is not the member's answer
}

// anyMethod describes every method to grpc-go. On the wire they differ only in the number of messages.
var anyMethod = &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}

// attempt makes the call to one member, and passes on its responses.
func (c *call) attempt(member url.URL) (r result) {
	ctx, cancel := context.WithCancelCause(c.ctx)
	e := &exchange{member: member, cancel: cancel, movable: c.reads || c.request == nil}
	c.gateway.inflight.add(e)
	defer c.gateway.inflight.remove(e)
	conn, err := c.gateway.channels.to(member)
	if err != nil {
		return result{err: err, broken: true}
	}
	up, err := conn.NewStream(ctx, anyMethod, c.Method)
	if err != nil { // Internal is for metadata that gRPC does not allow
		return result{err: err, broken: status.Code(err) != codes.Internal}
	}
	if c.request != nil {
		_ = up.SendMsg(c.request) // RecvMsg reports why a stream has ended
		_ = up.CloseSend()
	} else {
		c.began = true
		go c.passRequests(up)
	}
	header, _ := up.Header() // nil if the call ends without a response
	r.sent = true
	r.trailer, r.err = c.passResponses(up, header)
	// A status that comes without a header has at least a content-type among its trailers.
	r.broken = errors.Is(context.Cause(ctx), errAborted) || status.Code(r.err) == codes.Unavailable && header == nil && len(r.trailer) == 0
	return r
}

// passRequests copies the client's messages to a member, until either side ends.
func (c *call) passRequests(up grpc.ClientStream) {
	for {
		var m grpcserver.Message
		switch err := c.RecvMsg(&m); {
		case errors.Is(err, io.EOF):
			_ = up.CloseSend() // it cannot fail
			return
		case err != nil:
			c.Abort(c.Outcome(err))
			return
		}
		err := up.SendMsg(&m)
		m.Data.Free()
		if err != nil {
			return // passResponses finds out why
		}
	}
}

// passResponses copies a member's messages to the client, and returns the status that follows them.
func (c *call) passResponses(up grpc.ClientStream, header metadata.MD) (trailer metadata.MD, err error) {
	for first := true; ; first = false {
		if err := c.AwaitMemory(); err != nil { // until then the response stays with the member
			return nil, err
		}
		var m grpcserver.Message
		if err := up.RecvMsg(&m); errors.Is(err, io.EOF) {
			return up.Trailer(), nil
		} else if err != nil {
			return up.Trailer(), err
		}
		if c.began = true; first {
			if c.Described() { // the gateway has set it already
				header.Delete(httpserver.HeaderRequestID)
			}
			_ = c.SetHeader(header) // SendMsg fails too if the client is gone
		}
		err := c.SendMsg(&m)
		m.Data.Free()
		if err != nil {
			return nil, err
		}
	}
}

var errLoop = refusal.New(refusal.Loop, "proxy: this request has come back to where it was: "+
	"a member tells the gateway's address as its own; correct its --advertise-client-urls")

// isLoop reports whether a request with this Via has passed the gateway before.
func (g *Gateway) isLoop(via []string) bool {
	return slices.ContainsFunc(via, func(hop string) bool { return strings.Contains(hop, g.name) })
}
