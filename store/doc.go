// Package store keeps etcd v2's key tree as a deterministic state machine on disk.
//
// A [Store] is one replica of one group's tree. [Store.ApplyEntry] takes each [Command] of the raft
// log in order, and returns an [Event] or the [Error] that rejects it. The same log gives the same
// tree, events and running hash on every replica. Time is an input too: keys expire only when an
// [OpAdvance] moves the group clock.
//
// # Reading
//
// Reads run concurrently with commands, and each sees the tree at one index. [Store.Read] reads the
// current tree, [ReadPast] an earlier one, and [Store.ReadHistory] the events in between. The
// store knows no watchers; its caller passes the events on.
//
// # Durability
//
// Applied changes are held in memory until the next flush, by default for about 250 ms. Until then
// the raft log is their durable record: after [Open], replay the entries after [Store.Applied].
// [Store.Snapshot] and [Store.Restore] copy a whole store to another replica.
//
// Beside Badger's goroutines, an open store runs four: the flusher, the compactor, the sweeper, which
// deletes the contents of large removed directories, and the monitor, which checks for damage.
//
// DESIGN.md has a map of the files and subpackages, and the reasons for the design.
package store
