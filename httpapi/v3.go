package httpapi

import (
	"cmp"
	"context"
	"maps"
	"net"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/api/v3json"
	"github.com/witan-kv/witan/httpapi/internal/api/v3rest"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/grpcserver"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file connects etcd's v3 API to the client port.

// startV3 begins to serve gRPC, and returns the server of /v3/keys and all handlers of the v3 API over HTTP/1.
func (s *Server) startV3(
	b Backend, guard *access.Guard, failures *reply.Reporter, passwords *password.Checker,
) (*v3rest.Server, route.Handlers) {
	serve, keys, handlers := s.newV3(b, guard, failures, passwords)
	s.calls.Store(&serve)
	s.grpc.Ready()
	return keys, handlers
}

// newV3 returns the handlers of the v3 API, for gRPC and for HTTP/1, and between them the server of /v3/keys.
func (s *Server) newV3(
	b Backend, guard *access.Guard, failures *reply.Reporter, passwords *password.Checker,
) (grpcserver.Handler, *v3rest.Server, route.Handlers) {
	c := &s.config
	services := v3api.New(b, v3api.Config{
		Logger: s.log, Memory: s.memory, Closing: s.closing,
		Guard: guard, Passwords: passwords, Failures: failures, Healthy: b.Healthy, Audited: c.Audit != nil,
		MaxRequestBytes: c.Limits.MaxRequestBytes, ElectionTimeout: c.ElectionTimeout, SlowCall: c.SlowCall,
		MaxResponseBytes: int(cmp.Or(c.MemoryLimit, 1<<30) / 4), // it exists twice while it is encoded
		Watches:          s.limiter, WatchProgressInterval: c.WatchProgressInterval,
		Backups: s.backups, Convert: c.ConvertSnapshot, Monitor: &s.meter.Monitor,
	})
	methods := grpcserver.NewMethods(services.Unary, services.Stream)
	services.Register(methods)
	serve := s.meter.Calls(methods.Serve)
	if c.Audit != nil {
		serve = audited(guard, serve)
	}
	keys := v3rest.New(services, v3rest.Config{
		Memory: s.memory, CORS: c.CORS, WriteTimeout: c.Limits.WriteTimeout, Stale: s.stalePolicy(b), Closing: s.closing,
	})
	handlers := keys.Handlers()
	if !c.NoJSONAPI {
		maps.Copy(handlers, v3json.New(services, v3json.Config{
			Memory: s.memory, CORS: c.CORS, Closing: s.closing, MaxMessageBytes: c.Limits.MaxRequestBytes + grpcserver.RequestSlack,
		}).Handlers())
	}
	return serve, keys, handlers
}

// divertGRPC gives a new connection to the gRPC server if it speaks HTTP/2. See longpoll.Config.Divert.
func (s *Server) divertGRPC(nc net.Conn, read []byte) (all []byte, taken bool) {
	all, http2 := grpcserver.Sniff(nc, read)
	if http2 {
		s.grpc.Take(nc, all)
	}
	return all, http2
}

// startPause is how long a call waits for the member to start before it is rejected. It spreads the 100
// attempts of etcd's Go client over half a minute, and delays a client with other endpoints only a little.
const startPause = 250 * time.Millisecond

// serveCall is the handler of gRPC calls.
func (s *Server) serveCall(c *grpcserver.Call) error {
	if s.calls.Load() == nil {
		if e := s.earlyFor(c.Context(), c.Route); e != nil {
			return e.calls(c)
		}
		select {
		case <-time.After(startPause):
		case <-c.Context().Done():
			return status.FromContextError(c.Context().Err()).Err()
		}
	}
	if serve := s.calls.Load(); serve != nil {
		return (*serve)(c)
	}
	return s.notStarted().Retry(time.Second)
}

// notStarted returns the rejection of a member that has not started.
func (s *Server) notStarted() *apierror.Error {
	return apierror.New(apierror.Unavailable, "the member has not started yet: "+*s.waiting.Load())
}

// audited returns a handler that records the calls to next, unless they are public.
func audited(guard *access.Guard, next grpcserver.Handler) grpcserver.Handler {
	return func(c *grpcserver.Call) (err error) {
		if c.Route.Write == route.Public {
			return next(c)
		}
		guard.AuditCall(c.Request(), func(ctx context.Context) codes.Code {
			c.SetContext(ctx)
			err = c.Outcome(next(c))
			return status.Code(err)
		})
		return err
	}
}

// auditClass returns the class by which a request is audited. The services of the v3 API check their
// callers themselves, so its rows for HTTP/1 are public. Those requests are audited as the calls that they stand for.
func auditClass(rt *route.Route, need route.Access) route.Access {
	switch {
	case rt.Call != "":
		return route.OfCall(rt.Call).Write
	case rt.Pattern == route.V3Keys, rt.Pattern == route.V3Usage, rt.Pattern == route.V3Changes, rt.Pattern == route.V3Undo:
		return route.ByKey
	case rt.Pattern == route.V3Whoami: // it checks passwords
		return route.AnyCaller
	}
	return need
}
