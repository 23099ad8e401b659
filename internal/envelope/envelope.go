// Package envelope defines the part of a command that is the same in every kind of group.
//
// A command is an envelope and an operation. Those who propose commands and advance the group clock
// read only the envelope; the operation belongs to the state machine. Each state machine encodes
// both in its own way.
package envelope

import "time"

// Tick is the unit of the group clock, and the longest Step (docs/internals/design.md §5).
const Tick = 250 * time.Millisecond

// Envelope says who proposed a command, and how it moves the group's index and clock.
type Envelope struct {
	ID

	// Floor is the highest index that the proposing member or its client had seen in any group. The
	// command's events get higher indexes (docs/internals/design.md §3).
	Floor uint64

	// Step is the amount to add to the group clock, and Clock that clock as the proposer read it, both
	// in nanoseconds. If Clock is out of date, the command does not move the clock.
	Clock, Step int64
}

// ID identifies a proposal, so that it is applied at most once.
type ID struct {
	Origin  uint64 // the proposing member; 0 turns deduplication off
	Boot    uint64 // grows with each start of that member
	Seq     uint64 // numbers the proposals of one process to one group, from 1
	Settled uint64 // no proposal with a Seq up to it will be sent again
}
