// Package envelope defines the part of a command that is the same in every kind of group.
//
// A command is an envelope and an operation. Those who propose commands and advance the group clock
// read only the envelope; the operation belongs to the state machine. Each state machine encodes
// both in its own way.
package envelope

import "time"

// Tick is the unit of the group clock, and the longest Step without After (docs/internals/design.md §5).
const Tick = 250 * time.Millisecond

// MaxStep is the longest Step with After.
const MaxStep = 5 * Tick

// Envelope says who proposed a command, and how it moves the group's index and clock.
type Envelope struct {
	ID

	// Floor is the highest index that the proposing member or its client had seen in any group. The
	// command's events get higher indexes (docs/internals/design.md §3).
	Floor uint64

	// Step is the amount to add to the group clock, and Clock that clock as the proposer read it, both
	// in nanoseconds. If Clock is out of date, the command does not move the clock.
	Clock, Step int64
	// After, if not 0, is the raft index of the previous command. Behind any other entry, the command does not
	// move the clock. It needs cluster version 4.
	After uint64
}

// StepLimit returns the most that the command may add to the clock.
func StepLimit(e Envelope) int64 {
	if e.After != 0 {
		return int64(MaxStep)
	}
	return int64(Tick)
}

// StepAt returns what the command adds to clock, if the previous command had the given raft index. This rule is
// part of the log's format.
func StepAt(e Envelope, clock int64, previous uint64) int64 {
	if e.Clock != clock || e.Step <= 0 || e.After != 0 && e.After != previous {
		return 0
	}
	return min(e.Step, StepLimit(e))
}

// ID identifies a proposal, so that it is applied at most once.
type ID struct {
	Origin  uint64 // the proposing member; 0 turns deduplication off
	Boot    uint64 // grows with each start of that member
	Seq     uint64 // numbers the proposals of one process to one group, from 1
	Settled uint64 // no proposal with a Seq up to it will be sent again
}
