// Package flat is one replica of the v3 key space that etcd's v3 API serves: keys, revisions and leases.
//
// It is a deterministic state machine. A [Command] is encoded by [Codec], goes through a raft log, and is
// applied on every member by [Store.ApplyEntry]. Requests, responses and events are etcd's own messages,
// and docs/internals/v3-contract.md says what they mean. A client's mistake is an ErrGRPC error of etcd's
// package rpctypes. A response's header has only its revision.
//
// The keys and values in responses and events share memory with the store, and must not be modified.
//
// DESIGN.md explains how the package works.
package flat
