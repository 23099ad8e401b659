// Package raftlog opens Dragonboat on a member's raft log, and holds the workarounds for
// Dragonboat's host and for Pebble, in which Dragonboat stores the log. The workarounds for raft's
// messages are in package raftfilter.
//
// [Open] returns a [Host], on which the caller starts replicas. [Host.ReadLog] reads the log of a
// group without a replica. Reads and writes of the log pass through these layers:
//
//	highWaterLog    records how far the log has grown, to detect lost entries and votes
//	lazyCommitLog   saves the fsync for a commit index, and halts the member on an error
//	replayLog       keeps a restart from holding the applied entries in memory
//	blobLog         keeps the data of large entries in files of its own
//	Dragonboat's log store and Pebble
//	pebbleFS        preallocates files, and waits for space on a full disk
//
// Dragonboat's loggers, the standard logger and Pebble's file system are global variables. The
// first Open sets them for the whole process.
package raftlog
