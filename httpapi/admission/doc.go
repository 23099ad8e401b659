// Package admission limits the load on a member or a gateway: requests in flight and their memory,
// open watches, backups, and requests per second.
//
// A rejected request has no effect, and its response has Retry-After. Health checks and metrics are
// never rejected. Raft traffic uses the peer port and is not limited here. See docs/limits.md.
package admission
