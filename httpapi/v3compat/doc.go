// Package v3compat tells clients of etcd's v3 API that a server speaks only v2.
//
// Members and gateways serve the v3 API, and do not use it. It is for a program that gives package
// httpapi a Backend without a v3 key space, or that calls httpserver.New.
//
// etcdctl uses v3 (gRPC) by default since 3.4. Without a response it waits five
// seconds and reports a time-out. Here every call fails at once with a hint,
// except the few that operations guides use to check a new cluster: "member
// list", "endpoint status" and "endpoint health".
//
// Those are translated into requests to the server's own v2 handler. So they
// show nothing that v2 would not show to the same client.
//
// The calls are unary and small, so they are served with net/http's HTTP/2 and
// protowire instead of a gRPC library.
package v3compat
