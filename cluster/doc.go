// Package cluster runs one member of a replicated key store.
//
// [Open] starts a [Node]: a raft replica, on Dragonboat, of the meta group and of every key group.
// The meta group holds the members and the users. Each key group holds a part of the keys in a
// store (docs/internals/design.md §3). [Node.Do] writes, [Node.Get] reads and [Node.Watch] follows changes; their
// callers need not know which group has a key. Other methods change the membership (docs/internals/design.md §7) and
// the users. [Node.Close] stops the member.
//
// This package only connects the parts below internal/, which package startup starts and stops. DESIGN.md
// lists the parts and gives the reasons for their design.
package cluster
