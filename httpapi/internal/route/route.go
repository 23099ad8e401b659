// Package route is the table of the client port's routes.
//
// A row of [Table] says all that is not the handler's own business: methods, who may call, the
// label in metrics, and how limits and the start of a member apply. Members compose each route's
// chain from its row. The rows name no handlers, because gateways read them too.
package route

import (
	"net/http"
	"slices"
	"strings"
)

// Route is one row of the table.
type Route struct {
	Protocol Protocol

	// Pattern is a pattern of chi, which for HTTP/1 is matched against the result of Path, or
	// against the encoded path if that has names. It is empty in the route of all other requests of a protocol.
	Pattern string

	// V3 marks a route of the v3 API over HTTP/1. It decides the shape of a rejection.
	V3 bool

	// Call is the gRPC method that a JSON path stands for, such as "/etcdserverpb.KV/Range".
	Call string

	// Methods is the Allow header of a 405, in etcd's order (docs/internals/v2-contract.md §1.1).
	// GET implies HEAD. If it is empty, the handler checks the method.
	Methods string

	// Read is who may use GET and HEAD while auth is enabled, and Write who may use the other
	// methods. Requests are audited unless they are Public.
	Read, Write Access

	// Label names the route in metrics and spans. Empty means Other.
	Label string

	Waits    Waits
	Starting Starting

	// Streams leaves a body of unknown length to the handler. Otherwise the body is in memory before
	// the handler runs. A gRPC method has it if it takes many requests.
	Streams bool

	// StreamsResponses marks a gRPC method that has one request and many responses. One that also
	// takes many requests has Streams.
	StreamsResponses bool

	// Backup marks a response that is a backup or a snapshot. See BackupTimeouts.
	Backup bool

	// Login marks the call that gives a token of v3.
	Login bool

	// BothAPIs marks a route of v2 that also shows v3 keys.
	BothAPIs bool

	// Declines makes a failure of the member, such as a lost quorum, a 503 with Retry-After in place of etcd's 500.
	// Clients and gateways then ask another member, so it applies only to reads.
	Declines bool

	// DryRun says that the handler honours the parameter dryRun. On other routes, a write that has it is rejected.
	DryRun bool

	// Once says that the handlers of POST and DELETE read HeaderIdempotencyKey.
	Once bool

	// Effect is what a gRPC method may do to the cluster.
	Effect Effect

	// Exempt requests are not rejected for load or during a shutdown, and are not traced.
	Exempt bool

	// Console marks the console's files. One page needs dozens at once, so they do not count against a
	// client's rate. Gateways serve their own.
	Console bool

	// Index is the row's position in Table.
	Index int
}

// BackupTimeouts is for how many write timeouts the reader of a backup may pause: ten minutes by default.
const BackupTimeouts = 60

// Allows reports whether a request with the method reaches the handler.
func (rt *Route) Allows(method string) bool {
	listed := strings.Split(rt.Methods, ",")
	return rt.Methods == "" || slices.Contains(listed, method) || method == http.MethodHead && slices.Contains(listed, http.MethodGet)
}

// Protocol is how a request is framed.
type Protocol uint8

// The protocols of the client port.
const (
	HTTP1 Protocol = iota
	GRPC
)

// Access is the class of callers that may use a route while auth is enabled.
type Access uint8

// The classes of callers. The zero value is the strictest.
const (
	Root      Access = iota // callers with the role root
	ByKey                   // the handler's backend decides for each key
	AnyCaller               // guests, and users with valid credentials
	Public                  // everybody; credentials are not checked
)

// Waits says which requests are watches: requests without a time limit, which count against the
// limit of watches instead of that of requests in flight.
type Waits uint8

// The ways to wait.
const (
	Never        Waits = iota
	InHandler          // a GET with wait=true; it waits in its handler
	Parked             // the same, unless it has quorum=true; a plain one waits in package longpoll
	Always             // every request
	WhileSending       // a request that may go on sending: its body has no length, or it is a WebSocket
	OnRequest          // a request with wait=true, whatever its method; it waits in its handler
	OrStreams          // the same, and a GET that asks for server-sent events
)

// Effect says whether a gRPC method changes anything, which a gateway must know.
type Effect uint8

// The effects. The zero value is the strictest.
const (
	Writes    Effect = iota
	ByRequest        // some requests write
	Reads
)

// Starting is the response of a member that has not started yet.
type Starting uint8

// The responses of a member that is starting.
const (
	Rejected  Starting = iota // 503 with the reason
	Silent                    // no response, as in etcd, unless the caller is known to leave after a 503
	Served                    // the handler needs no cluster
	Unhealthy                 // Rejected, with the field that health checks written for etcd expect
	NotReady                  // a failed probe, unless the request asks for no quorum
)

// OnlyReads reports whether the method and path of r show that it has no side effects.
func OnlyReads(r *http.Request) bool {
	if method := Of(r).Call; method != "" && r.Method == http.MethodPost {
		return OfCall(method).Effect == Reads
	}
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
}
