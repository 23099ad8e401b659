package grpcserver

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/transport/relay"
	"github.com/witan-kv/witan/internal/apierror"
)

// RetryAfter is a trailer of a call that was rejected before anything was done. Its value is in seconds.
// A gateway then asks another member.
const RetryAfter = "retry-after"

// maxExempt is how many health checks may be in flight. Unlike a request of HTTP/1, one needs no connection of its own.
const maxExempt = 1024

// serve is grpc-go's handler of all methods. A call passes these steps:
//
//	metrics, log and span → panics → rate → requests in flight → memory → handler
func (s *Server) serve(_ any, stream grpc.ServerStream) error {
	ctx := stream.Context()
	w := grpc.ServerTransportStreamFromContext(ctx).(wire) // New has checked it
	c := &Call{ServerStream: stream, Method: w.Method(), ctx: ctx, conn: connOf(ctx), wire: w, share: s.newShare()}
	c.Route = route.OfCall(c.Method)
	c.paced.call = c
	s.calls.Add(1)
	s.begun.Add(1)
	c.conn.turns.Streams.Add(1)
	defer s.calls.Add(-1)
	defer c.conn.turns.Streams.Add(-1)
	if w.RecvCompress() != "" {
		// A compressed copy of a response would not count as unsent. Every client reads a plain one.
		_ = grpc.SetSendCompressor(ctx, encoding.Identity)
	}

	var err error
	s.config.Observer.ObserveCall(c.Route, c, func() (codes.Code, int) {
		err = c.Outcome(s.admit(c))
		return status.Code(err), int(c.sent.Load())
	})
	return err
}

// admit passes a call to its handler, unless a limit rejects it.
func (s *Server) admit(c *Call) (err error) {
	defer s.recoverPanic(c, &err)
	defer c.releaseRequest()
	if c.Route.Waits != route.Never {
		defer context.AfterFunc(s.closing, func() { c.Abort(rpctypes.ErrGRPCStopped) })()
		defer c.abandonTurnsIfReset()
	}
	if clientconn.Grants(c.Route) {
		defer clientconn.Probe(c.conn)()
	}
	isHealthCheck := c.Route.Starting == route.Served
	if c.Route.Effect != route.Reads && !isHealthCheck {
		c.conn.writes.Store(true)
	}
	if c.Route.Exempt {
		defer s.exempt.Add(-1)
		if s.exempt.Add(1) > maxExempt {
			return apierror.New(apierror.Unavailable, "too many health checks are in flight")
		}
	} else {
		isAlone := c.conn.turns.Streams.Load() == 1
		if e := s.config.Limiter.EnterCall(c.Route, c.conn.remote, isAlone); e != nil {
			if e.Disconnect && !c.conn.turns.Relayed.Load() { // a gateway may be sending another client's write
				c.conn.dismiss()
			}
			return e
		}
		defer s.config.Limiter.LeaveCall(c.Route, c.conn.remote, isAlone)
	}
	if c.Route.Streams && c.conn.unsent.Overdrawn() { // a call with one request waits in receive, which knows its size
		if err := s.awaitReader(c); err != nil {
			return err
		}
	}
	if isHealthCheck {
		return s.checks.Serve(c)
	}
	return s.config.Handler(c)
}

// awaitReader holds a new stream back until its client has read earlier responses. The client may have sent a window
// of requests already, so only a limited number of streams can wait.
func (s *Server) awaitReader(c *Call) error {
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > budget.MaxWaiting(s.config.Memory)/4 {
		return errNoMemory
	}
	return c.AwaitMemory()
}

// Outcome returns the status with which the call ends if its handler returns err. It may be applied to its
// own result.
func (c *Call) Outcome(err error) error {
	if aborted := c.aborted.Load(); aborted != nil {
		return *aborted
	}
	e, rejected := errors.AsType[*apierror.Error](err)
	if !rejected {
		return err
	}
	if e.Kind == apierror.Unavailable || e.Kind == apierror.TooManyRequests {
		c.SetTrailer(metadata.Pairs(RetryAfter, strconv.Itoa(int(max(e.RetryAfter/time.Second, 1))), apierror.CauseTrailer, e.Cause))
		unrepeated := c.Route.Effect != route.Reads || e.Kind == apierror.Unavailable && slices.Contains(unrepeatedReads, c.Method)
		if unrepeated && metadata.ValueFromIncomingContext(c.ctx, rpctypes.MetadataClientAPIVersionKey) != nil {
			return errRepeatable
		}
	}
	return reply.Status(e)
}

// unrepeatedReads are the reads that etcd's Go client treats like writes.
var unrepeatedReads = []string{pb.Auth_Authenticate_FullMethodName, pb.Auth_AuthStatus_FullMethodName}

// errRepeatable rejects a write of etcd's Go client when nothing was done. That client repeats a write
// after Unavailable only if it has this text: up to 100 times, at its endpoints in turn. Reads and other
// clients get the cause.
var errRepeatable = status.Error(codes.Unavailable, relay.Repeatable)

// recoverPanic turns a handler's panic into an error. It must be deferred.
func (s *Server) recoverPanic(c *Call, err *error) {
	if cause := recover(); cause != nil {
		s.config.Logger.Error().Interface("panic", cause).Str("path", c.Route.Pattern).
			Bytes("stack", debug.Stack()).Msg("a request's handler panicked")
		*err = apierror.New(apierror.Internal, "an error of the server; its log says more")
	}
}
