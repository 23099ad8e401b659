// Package admission refuses requests when a member or a gateway has too many:
// in flight, waiting for events, or per second.
//
// A refused request has done nothing and is told when to come again. Health
// checks and metrics are never refused. Raft uses the peer port and does not
// pass here. See docs/limits.md.
package admission
