// Package peer carries raft messages between members, over upgraded HTTP connections on the peer
// port. That port also serves /members, /version, /join, /store and /report.
//
// It replaces Dragonboat's TCP transport, which crashes on a malformed 20-byte packet and whose
// handshakes block its accept loop. Here each connection has its own goroutine and deadlines. No
// raft data is read before the sender is authenticated (handshake.go). Frames have a size limit and
// a checksum (frame.go).
//
// The connections between two members stay open, and their state says whether a member can be reached (links.go).
//
// Raft messages do not pass unchanged: in both directions they go through the rules that
// cluster/internal/raftfilter/README.md lists.
package peer
