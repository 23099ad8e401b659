package v3api

import (
	"context"

	"google.golang.org/grpc"
)

// Unary is the grpc.UnaryServerInterceptor through which every encoding calls a method. Its error is a
// gRPC status.
func (s *Services) Unary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	return handler(ctx, req)
}

// Stream is like Unary, for a method with a stream.
func (s *Services) Stream(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	return handler(srv, stream)
}
