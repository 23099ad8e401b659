// Package client is the Go client of witan. It also works with any other
// server of etcd's v2 API, except for what is marked "witan only".
//
// Package api is generated from the OpenAPI document. This package adds what a
// generator cannot: fail-over between endpoints, keys as paths, the watch loop
// and errors as values. Package recipe builds locks, elections, queues,
// barriers and a service registry on it.
//
// # Fail-over
//
// Requests go to one endpoint until it fails. A failed read is sent to the next
// endpoint. A write is sent again only if it certainly had no effect: no
// connection was made, or the member declined it. Otherwise the error matches
// [ErrOutcomeUnknown], and the caller must read before it writes again.
//
// While a request waits and there are other endpoints, the client pings the
// member. Watches and reads with Quorum or MinIndex leave a member that has
// stalled, such as a frozen one, within about a second.
//
// # Consistency
//
// A member serves reads from its own replica, which may be a moment behind.
// To read your own writes after a fail-over or through a gateway, set
// [GetOptions.MinIndex] to [Client.Index], or set [GetOptions.Quorum].
//
// A member that has been cut off from its quorum for 15 s rejects reads, and
// the client tries the next endpoint. [Config.AllowStale] turns that off.
package client

// oapi-codegen stays at 2.8, because 2.9 drops omitempty from nullable fields, which changes exported types and requests.
//
//go:generate go run -C api github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config oapi-codegen.yaml ../../openapi.yaml
//go:generate go run -C v3keys github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config oapi-codegen.yaml ../../openapi.yaml
