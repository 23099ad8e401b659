package store

import "fmt"

// Op is the operation of a Command.
type Op uint8

// The operations. The numbers are part of the log format: never reuse one.
const (
	OpSet              Op = 1 // write a file or create a directory, replacing any file
	OpCreate           Op = 2 // only if the node does not exist
	OpCreateInOrder    Op = 3 // a child of Key named by the index of this write
	OpUpdate           Op = 4 // only if the node exists
	OpCompareAndSwap   Op = 5 // only if PrevValue and PrevIndex match
	OpDelete           Op = 6
	OpCompareAndDelete Op = 7
	OpAdvance          Op = 8  // advance the group clock by Step and expire due nodes (docs/internals/design.md §5)
	OpTick             Op = 9  // only raise the frontier to Floor (docs/internals/design.md §3)
	OpBatch            Op = 10 // all commands of Batch, or none
	OpCheck            Op = 11 // in a batch only: the node exists and PrevValue and PrevIndex match, or it is Absent
	OpRenumber         Op = 12 // raise the frontier to PrevIndex, and let no watch begin at or below it; from cluster version 3 on
	OpForget           Op = 13 // end the earlier values of Key; from cluster version 5 on
	OpCheckDir         Op = 14 // in a batch only: Key has Keys keys below it, none newer than PrevIndex; from cluster version 6 on
)

// IsCheck reports whether the operation only tests a condition of its batch, and so has no event.
func (op Op) IsCheck() bool { return op == OpCheck || op == OpCheckDir }

// Command is a request in the log of a key group. It holds every input of Apply, including times,
// so that it has the same effect on every replica at any time.
//
// The fields from Floor on are its envelope, which a command of any kind of group has. The others
// are the operation on the tree.
type Command struct {
	// Old marks a command of the previous log format. It is applied by the rules of that format, so
	// that replaying an old log gives the original results.
	Old bool

	Op        Op
	Key       Key
	Value     string
	Dir       bool // set, create, create in order: make a directory; delete: allow an empty one
	Recursive bool // delete, forget: also all descendants
	Refresh   bool // set, update, compare-and-swap: keep the value, tell no watcher

	PrevValue string // "" = not compared
	PrevIndex uint64 // 0 = not compared
	PrevEmpty bool   // check: PrevValue is compared though it is ""
	Absent    bool   // check: there is no node at Key
	Keys      uint64 // check of a directory: see OpCheckDir, which also compares a PrevIndex of 0

	// Batch holds the changes and checks of an OpBatch; see FitsBatch. Their own Time, User, Floor
	// and proposal identity are ignored.
	Batch []Command

	// Time and User are only recorded in the history.
	Time int64  // the accepting member's wall clock, Unix milliseconds; 0 if it is not known
	User string // the authenticated user, or ""; at most MaxUserBytes long

	HasTTL     bool
	TTL        int64 // seconds, 0…MaxTTL; with HasTTL
	Expiration int64 // shown to clients: the accepting member's wall clock + TTL, Unix nanoseconds; with HasTTL

	// Floor is the highest index that the proposing member or its client had seen in any group. The
	// command's events get higher indexes (docs/internals/design.md §3).
	Floor uint64

	// Origin, Boot and Seq identify the proposal, so that it is applied at most once. Origin is the
	// proposing member; 0 turns deduplication off. Boot grows with each start of that member. Seq
	// numbers the proposals of one process to one group, from 1. Settled promises that no proposal
	// with a Seq up to it will be sent again.
	Origin  uint64
	Boot    uint64
	Seq     uint64
	Settled uint64

	// Clock is the group clock as the proposer of an OpAdvance read it, and Step the amount to add,
	// both in nanoseconds. If Clock is out of date, the command does not move the clock.
	Clock int64
	Step  int64
	// After, if not 0, lets Step exceed a Tick, but the clock moves only if the previous command had this
	// raft index. It needs cluster version 4.
	After uint64
}

// Check returns an error if a key or the user name exceeds its limits. Proposers call it to keep
// such commands out of the log.
func (c *Command) Check() *Error {
	if len(c.User) > MaxUserBytes {
		return &Error{Code: CodeInvalidField, Cause: fmt.Sprintf("the user's name is longer than %d bytes", MaxUserBytes)}
	}
	for i := range c.Batch {
		if e := c.Batch[i].Check(); e != nil {
			return e.AtOp(i)
		}
	}
	if c.Op == OpCreateInOrder {
		return c.Key.Child("00000000000000000000").Check()
	}
	if c.Op == OpForget { // it creates no directories
		return c.Key.CheckLength()
	}
	return c.Key.Check()
}

func (c *Command) comparesValue() bool { return c.PrevValue != "" || c.PrevEmpty }

// MaxUserBytes is the longest Command.User.
const MaxUserBytes = 255

// MaxTTL is the longest TTL in seconds, about 220 years. Until 2040 its end fits into 64 bits of
// Unix nanoseconds.
const MaxTTL = 7_000_000_000
