package gateway

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/internal/apierror"
)

// call is a gRPC call that is being forwarded. Its messages are not decoded.
type call struct {
	*grpcserver.Call
	gateway *Gateway
	md      metadata.MD // for a member
	request []byte      // the only one, with its prefix; nil if the client streams its requests
	reads   bool        // the call changes nothing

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
	c.md = c.rewrite(md)
	if !in.Route.Streams {
		var m grpcserver.Message
		if err := in.RecvMsg(&m); err != nil {
			return err
		}
		c.request = framed(m.Data)
		c.reads = c.reads || in.Route.Effect == route.ByRequest && onlyReads(in.Method, c.request[prefixBytes:])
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
		return apierror.New(apierror.Unavailable, errNoEndpoints.Error())
	}
	var declined *result // the last one
	unreachable := &unreachableError{tried: len(candidates)}
	for _, member := range candidates {
		r := c.attempt(member)
		switch {
		case r.err == nil:
		case c.Context().Err() != nil: // a canceled call is not the member's failure
			return status.FromContextError(c.Context().Err()).Err()
		case r.trailer[grpcserver.RetryAfter] != nil:
			c.gateway.forwarder.markFailed(member, errDeclined)
			if declined = &r; !c.began {
				continue
			}
		case r.broken:
			c.gateway.forwarder.markFailed(member, r.err)
			if !r.sent || c.reads && !c.began {
				unreachable.rejection = r.err
				continue
			}
			if c.reads || c.request == nil {
				return apierror.Newf(apierror.Unreachable, "proxy: the stream from %s has broken; open it again", member.String())
			}
			return apierror.New(apierror.Unreachable, (&unknownOutcomeError{member: member.String(), err: r.err}).Error())
		}
		c.SetTrailer(r.trailer)
		return r.err
	}
	if declined != nil {
		c.SetTrailer(declined.trailer)
		return declined.err
	}
	return apierror.New(apierror.Unavailable, unreachable.Error()) // no member has got a write, so the client may repeat it
}

// result is how a call to one member has ended.
type result struct {
	err     error
	trailer metadata.MD
	sent    bool // false if the member certainly did not receive the call
	broken  bool // err is not the member's response
}

// attempt makes the call to one member, and passes on its responses.
func (c *call) attempt(member url.URL) result {
	ctx, cancel := context.WithCancelCause(c.Context())
	e := &exchange{member: member, cancel: cancel, movable: c.reads || c.request == nil}
	c.gateway.inflight.add(e)
	defer c.gateway.inflight.remove(e)
	conn, err := c.gateway.channels.reserve(ctx, member)
	if err != nil {
		return result{err: err, broken: true}
	}
	body := c.newBody()
	resp, err := conn.RoundTrip((&http.Request{
		Method: http.MethodPost, URL: &url.URL{Scheme: "http", Host: authority(member), Path: c.Method},
		Header: headerOf(ctx, c.md), Body: body, ContentLength: int64(len(c.request)),
	}).WithContext(ctx))
	sent := err == nil || !body.withhold()
	c.began = sent && c.request == nil
	switch {
	case !sent && strings.Contains(err.Error(), "header list larger"): // net/http does not export this error
		return result{err: status.Error(codes.Internal, "proxy: the metadata of the call is larger than the member accepts")}
	case err != nil:
		return result{err: err, sent: sent, broken: true}
	}
	// net/http does not notice the end of ctx while it waits for the next message of a request.
	context.AfterFunc(ctx, func() { _ = resp.Body.Close() })
	r := c.passResponses(resp, conn)
	r.sent = true
	return r
}

// newBody returns the client's messages. Those of a stream are taken only when a member's connection asks for them.
func (c *call) newBody() *requestBody {
	if c.request != nil {
		return &requestBody{ReadCloser: io.NopCloser(bytes.NewReader(c.request))}
	}
	r, w := io.Pipe()
	return &requestBody{ReadCloser: r, begin: func() { go c.passRequests(w) }}
}

// passRequests copies the client's messages to a member, until either side ends.
func (c *call) passRequests(up *io.PipeWriter) {
	for {
		var m grpcserver.Message
		switch err := c.RecvMsg(&m); {
		case errors.Is(err, io.EOF):
			_ = up.Close() // it cannot fail
			return
		case err != nil:
			c.Abort(c.Outcome(err))
			return
		}
		if _, err := up.Write(framed(m.Data)); err != nil {
			return // passResponses finds out why
		}
	}
}

// passResponses copies a member's messages to the client, and returns the status that follows them.
func (c *call) passResponses(resp *http.Response, conn *channel) result {
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), "application/grpc") {
		return resultOf(resp)
	}
	begin := sync.OnceFunc(func() {
		header := metadataOf(resp.Header)
		if c.began = true; c.Described() { // the gateway has set it already
			header.Delete(httpserver.HeaderRequestID)
		}
		_ = c.SetHeader(header) // SendMsg fails too if the client is gone
	})
	for {
		if err := c.AwaitMemory(); err != nil { // until then the response stays with the member
			return result{err: err}
		}
		size, readErr := nextSize(resp.Body)
		if errors.Is(readErr, io.EOF) {
			return resultOf(resp)
		}
		var sendErr error
		if readErr == nil {
			readErr, sendErr = c.passResponse(resp.Body, size, conn, begin)
		}
		switch {
		case sendErr != nil:
			return result{err: sendErr}
		case errors.Is(readErr, io.EOF), errors.Is(readErr, io.ErrUnexpectedEOF):
			if r := resultOf(resp); r.err != nil { // the member has given up a message, or has closed the connection
				return r
			}
			fallthrough
		case readErr != nil:
			return result{err: readErr, broken: true}
		}
	}
}

// passResponse copies one message, and calls begin before the client gets any of it. If memory allows, it is
// received first, so that a read can still go to another member.
func (c *call) passResponse(from io.Reader, size int, conn *channel, begin func()) (readErr, sendErr error) {
	m, release, err := c.Receive(from, size)
	if err != nil {
		return err, nil
	}
	if begin(); m != nil {
		defer release()
		return nil, c.SendMsg(m)
	}
	conn.large.Add(1)
	defer conn.large.Add(-1)
	return c.Relay(from, size)
}

var errLoop = apierror.New(apierror.Loop, "proxy: this request has come back to where it was: "+
	"a member tells the gateway's address as its own; correct its --advertise-client-urls")

// isLoop reports whether a request with this Via has passed the gateway before.
func (g *Gateway) isLoop(via []string) bool {
	return slices.ContainsFunc(via, func(hop string) bool { return strings.Contains(hop, g.name) })
}
