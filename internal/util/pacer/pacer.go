// Package pacer tells a failover from an outage, for loops that repeat a request for as long as they run.
//
// When a server crashes, the open requests break, but another server can take the next one at once. When all servers
// are down or overloaded, clients must pause instead. So a loop skips its pause once after each success, and only for a
// request that broke. Exponential back-off from a short pause would be as quick, but would add requests to every outage.
package pacer

import (
	"net"
	"net/http"
	"slices"
	"time"
)

// Pacer chooses the pauses of one loop. The zero value is ready.
type Pacer struct{ failing bool }

// Succeeded ends a series of failures.
func (p *Pacer) Succeeded() { p.failing = false }

// Failed returns the pause after a failure, which is usual or 0. broke says that the request was accepted and got no
// proper response, so that the next one may reach another server.
func (p *Pacer) Failed(broke bool, usual time.Duration) time.Duration {
	isFailover := broke && !p.failing
	p.failing = true
	if isFailover {
		return 0
	}
	return usual
}

// IsRefusal reports whether err includes a failure to connect, or a response that asks the client to come back later.
func IsRefusal(err error) bool {
	// errors.As would stop at the first match, which may be the broken connection of another endpoint.
	switch e := err.(type) { //nolint:errorlint // this walks the tree of errors
	case *net.OpError:
		return e.Op == "dial"
	case interface{ StatusCode() int }:
		return e.StatusCode() == http.StatusServiceUnavailable || e.StatusCode() == http.StatusTooManyRequests
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), IsRefusal)
	case interface{ Unwrap() error }:
		return IsRefusal(e.Unwrap())
	}
	return false
}
