// Package apierror says why a request is not served, without a wire format.
//
// Code that all APIs share, such as limits and authentication, rejects with a [Kind] and a cause.
// Each API renders that in its own shape; see package httpapi/internal/reply.
package apierror

import (
	"fmt"
	"time"
)

// Kind is the class of a rejection. It decides the status and the error code in each API.
type Kind uint8

// The kinds of rejection.
const (
	Internal        Kind = iota // the server has failed, or does not know the outcome
	Invalid                     // the request is understood, and wrong
	Malformed                   // the request cannot be read
	TooLarge                    // the request is beyond a limit of size
	TooSlow                     // the request did not arrive in time
	UnknownEncoding             // the body is in an encoding that the server does not read
	WrongHost                   // the request names a host that is not served
	Unimplemented               // this server never serves such a request
	Denied                      // the credentials are wrong, or lack a permission
	Forbidden                   // no credentials would help
	TooManyLogins               // too many passwords were wrong
	TooManyRequests             // the client is above its rate
	Unavailable                 // nothing was done: the server is starting, stopping or full
	Timeout                     // a read did not end in time
	Unreachable                 // a gateway got no response from a member
	Loop                        // a gateway got its own request back

	// Kinds is the number of kinds.
	Kinds = iota
)

// Error is a rejection.
type Error struct {
	Kind  Kind
	Cause string // for the client: what is wrong, and what to do

	// RetryAfter is when the same request may succeed. 0 means that this is not known.
	RetryAfter time.Duration
	// Disconnect says that connections are scarce, so the client's is closed after the response.
	Disconnect bool
}

// New returns a rejection.
func New(kind Kind, cause string) *Error { return &Error{Kind: kind, Cause: cause} }

// Newf returns a rejection with a formatted cause.
func Newf(kind Kind, format string, args ...any) *Error {
	return New(kind, fmt.Sprintf(format, args...))
}

// Retry sets RetryAfter and returns e.
func (e *Error) Retry(after time.Duration) *Error {
	e.RetryAfter = after
	return e
}

// Error returns the cause.
func (e *Error) Error() string { return e.Cause }

// CauseTrailer is the gRPC trailer with the cause of a rejection that may be repeated. The status may have a fixed text
// instead, which makes etcd's Go client repeat a write.
const CauseTrailer = "witan-cause-bin"
