// Package v3json serves etcd's v3 API as JSON over HTTP/1 (docs/internals/v3-contract.md §10).
//
// It is an encoding in the sense of package v3api: it calls the services that gRPC calls, through the
// same interceptors. The rows of route.Table say which method a path stands for.
//
//	server.go              the methods, and calls with one request and one response
//	stream.go              calls with streams, over a request's body and its response
//	websocket.go           the same over a WebSocket
//	decode.go, encode.go   messages as JSON
//	whole.go               a response as one chunk of HTTP
//	rangewriter.go         the response to a large range, which is read in parts
//	largewatch.go          the same for a large revision
package v3json

import (
	"context"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/store/v3kv"
)

// Config configures a Server.
type Config struct {
	Memory *budget.Budget  // for large messages
	CORS   httpserver.CORS // the origins whose pages may call

	// MaxMessageBytes is the longest request that gRPC receives, in its binary form.
	MaxMessageBytes int

	// Closing is canceled when the server begins to close. It ends streams, and calls that wait.
	Closing context.Context
}

// Server has the handlers of the JSON paths. It is safe for concurrent use.
type Server struct {
	services *v3api.Services
	config   Config
	methods  map[string]method // by gRPC's full name
}

// method is a method of a service. Either unary or stream is set.
type method struct {
	name    string
	service any
	unary   grpc.MethodHandler
	stream  *grpc.StreamDesc
}

// New returns a Server for all of the services.
func New(services *v3api.Services, c Config) *Server {
	s := &Server{services: services, config: c, methods: map[string]method{}}
	services.Register(s)
	return s
}

// RegisterService implements grpc.ServiceRegistrar, for New.
func (s *Server) RegisterService(desc *grpc.ServiceDesc, service any) {
	prefix := "/" + desc.ServiceName + "/"
	for _, m := range desc.Methods {
		s.methods[prefix+m.MethodName] = method{name: prefix + m.MethodName, service: service, unary: m.Handler}
	}
	for _, m := range desc.Streams {
		s.methods[prefix+m.StreamName] = method{name: prefix + m.StreamName, service: service, stream: &m}
	}
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	handlers := route.Handlers{route.V3Unknown: func(w http.ResponseWriter, _ *http.Request) {
		v3http.ErrorOf(status.Error(codes.NotFound, "Not Found")).Write(w)
	}}
	for _, rt := range route.Table {
		if !rt.V3 || rt.Call == "" {
			continue
		}
		m := s.methods[rt.Call]
		handlers[rt.Pattern] = func(w http.ResponseWriter, r *http.Request) {
			if err := s.serve(w, r, rt, &m); err != nil {
				v3http.ErrorOf(err).Write(w)
			}
		}
	}
	return handlers
}

// serve responds to a call, unless it returns an error.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, rt *route.Route, m *method) error {
	upgrade := rt.Streams && v3http.IsWebSocket(r)
	if r.Method != http.MethodPost && !upgrade {
		return status.Error(codes.Unimplemented, "Method Not Allowed") // as etcd 3.7 has it
	}
	if m.service == nil {
		return status.Errorf(codes.Unimplemented, "this server does not have the method %s", rt.Call)
	}
	if err := v3http.CheckOrigin(r, s.config.CORS, s.services.AuthEnabled); err != nil {
		return err
	}
	if httpserver.IsWatch(r) {
		observe.SetMethod(w, observe.Watch)
	}
	switch {
	case upgrade:
		return s.serveWebSocket(w, r, m)
	case m.stream != nil:
		return s.serveStream(w, r, m)
	}
	return s.serveUnary(w, r, m, rt.Waits == route.Always)
}

// serveUnary serves a call with one response. One that waits, as for a lock, must end as soon as its
// client leaves, so that it gives up its place in the queue.
func (s *Server) serveUnary(w http.ResponseWriter, r *http.Request, m *method, waits bool) error {
	ctx, cancel, err := v3http.Context(r)
	if err != nil {
		return err
	}
	defer cancel() // after the response is sent: it returns the response's memory to the budget
	if waits {
		defer context.AfterFunc(s.config.Closing, cancel)()
		defer clientconn.OnDisconnect(r, cancel)()
	} else {
		defer clientconn.CancelOnDisconnect(r)()
	}
	share := s.config.Memory.Share()
	defer share.Close()
	parts := &rangeWriter{out: wholeWriter{w: w, memory: s.config.Memory, share: s.config.Memory.Share()}}
	out, call := &parts.out, &budget.Request{Context: ctx}
	defer out.share.Close()
	response, err := m.unary(m.service, v3kv.WithRangeWriter(call, parts), func(request any) error {
		err := s.decode(ctx, httpserver.ReceivedBody(r), request.(proto.Message), &share)
		call.Held = httpserver.BodyMemory(r) + share.Held()
		return err
	}, s.services.Unary)
	if parts.rest != nil {
		parts.finish(r, err)
		return nil
	}
	if err != nil {
		return err
	}
	b := out.begin(0)
	encode(b, response.(proto.Message).ProtoReflect())
	out.finish(r, b)
	return nil
}
