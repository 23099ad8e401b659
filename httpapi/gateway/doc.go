// Package gateway is a reverse proxy for the v2 and v3 APIs, for clients that know only one address
// (docs/internals/v2-contract.md §5.8). It stores nothing but the members' peer URLs.
//
// Responses are streamed, so the header of a watch and each event reach the client at
// once. etcd's proxy retries every failed request at the next member. This one retries
// a write only if it certainly had no effect: applied twice, a POST creates two keys
// and a compare-and-swap fails on its own result.
//
// Health checks detect a member that hangs, and its requests are aborted. A read is
// then retried at another member, a v2 watch resumes there at the next index, and a write
// fails with an unknown outcome.
//
// A request passes handler.go (local routes, limits), proxy.go (headers, errors) and forward.go
// (failover); watch.go resumes watches. A gRPC call passes package grpcserver and grpc.go, and goes out
// over a connection of channels.go. Two background loops, in members.go and health.go, maintain
// the ordered list in endpoints.go.
package gateway
