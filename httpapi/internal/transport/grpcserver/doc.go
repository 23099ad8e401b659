// Package grpcserver serves gRPC on the client port of a member or a gateway, with grpc-go's own
// server. It knows no service but gRPC's health checks.
//
// A connection that begins with the preface of HTTP/2 comes here (split.go), after the limit of
// connections and TLS. Each [Call] passes the steps of chain.go, as its row in route.Table asks, and
// reaches the [Handler]. A connection that may carry other requests too moves on to package relay
// (opening.go), which sends its calls back here.
//
// # Memory
//
// grpc-go reads a whole request before it tells its size, and queues responses without a bound. So
// every method is served as a stream. A call reads the length of a request, reserves that much, and
// only then reads the rest (receive.go). A response counts for its connection until it is written
// (unsent.go). A large event also needs a turn for that time, which bounds the sum over all watchers
// (pacer.go). A connection that holds either for too long is closed (stalls.go). A large range or
// revision is written in parts (parts.go).
package grpcserver
