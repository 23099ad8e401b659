package grpcserver

import (
	"context"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/store/v3kv"
)

// Methods is a grpc.ServiceRegistrar that serves calls with the registered services. Registering must be
// over before the first call.
type Methods struct {
	unary    grpc.UnaryServerInterceptor
	stream   grpc.StreamServerInterceptor
	handlers map[string]Handler
}

// NewMethods returns Methods that call each method through an interceptor. Either may be nil.
func NewMethods(unary grpc.UnaryServerInterceptor, stream grpc.StreamServerInterceptor) *Methods {
	return &Methods{unary: unary, stream: stream, handlers: map[string]Handler{}}
}

// RegisterService implements grpc.ServiceRegistrar.
func (m *Methods) RegisterService(desc *grpc.ServiceDesc, service any) {
	prefix := "/" + desc.ServiceName + "/"
	for _, method := range desc.Methods {
		isRange := prefix+method.MethodName == pb.KV_Range_FullMethodName
		m.handlers[prefix+method.MethodName] = func(c *Call) error {
			c.unary = budget.Request{Context: c.ctx, Connection: &c.conn.unsent}
			var ctx context.Context = &c.unary
			if isRange {
				ctx = v3kv.WithRangeWriter(ctx, (*rangeWriter)(c))
			}
			response, err := method.Handler(service, ctx, c.recvRequest, m.unary)
			if err != nil || c.sent.Load() > 0 { // it has sent its response in parts
				return err
			}
			return c.SendMsg(response)
		}
	}
	for _, method := range desc.Streams {
		info := &grpc.StreamServerInfo{FullMethod: prefix + method.StreamName, IsClientStream: method.ClientStreams, IsServerStream: method.ServerStreams}
		m.handlers[info.FullMethod] = func(c *Call) error {
			if m.stream == nil {
				return method.Handler(service, c)
			}
			return m.stream(service, c, info, method.Handler)
		}
	}
}

// recvRequest is RecvMsg for the request of a unary method.
func (c *Call) recvRequest(m any) error {
	err := c.RecvMsg(m)
	c.unary.Held = c.share.Held()
	return err
}

// Serve is the Handler of the registered methods.
func (m *Methods) Serve(c *Call) error {
	if h := m.handlers[c.Method]; h != nil {
		return h(c)
	}
	return status.Errorf(codes.Unimplemented, "unknown method %.200q", strings.TrimPrefix(c.Method, "/"))
}
