// Package coord has the rules of locks, elections, barriers, queues and topics: which keys they
// keep, and in which order those are read and written.
//
// The rules run in two places, each with its own [Keys]. Package recipe runs them in a client, over
// HTTP. A member runs them for the routes below /v2/locks and the like. Both write the same keys, so
// they exclude each other, and also the clients of earlier releases. All state is in the keys: what
// [Local] holds only saves work.
//
//	keys.go, store.go      the boundary, and reads and waits on it
//	lease.go, once.go      keys that are renewed; requests that take effect once
//	line.go, linecache.go  locks, semaphores and elections
//	barrier.go, round.go   barriers
//	queue.go and the rest  jobs: push, depth, pick, priority, claim, resume, finish, batch,
//	                       delay, move, cancel, inspect, lookup, count
//	topic.go, feed.go      publishing and reading; subscriber.go stores positions
//	numbered.go, copies.go jobs and messages that were restored or copied
//	layout.go              which keys a rollback or an undo leaves alone
//	names.go, fulldisk.go  what members must know of these keys to remove unused names, and on a full disk
package coord

// The directories below which names are kept.
const (
	LocksDir     = "/locks"
	ElectionsDir = "/elections"
	BarriersDir  = "/barriers"
	QueuesDir    = "/queues"
	TopicsDir    = "/topics"
)
