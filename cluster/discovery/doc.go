// Package discovery finds the initial members of a new cluster, for a process that has no list of them.
//
// [Join] and [Registered] use a discovery service, which can be any server of the v2 API (docs/internals/v2-contract.md
// §5.5). [LookUp] uses DNS SRV records (docs/internals/v2-contract.md §5.6).
package discovery
