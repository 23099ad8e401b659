// Package undo plans the writes that revert earlier changes, for the keys of either API. It is the only copy of those
// rules: a member runs it against its own store, and witanctl runs it over the public API, which also works with
// etcd.
//
// An undo is a three-way merge by value. A key that is as the change left it is reverted, a key that is as it was
// before needs nothing, and any other key is a conflict. Every write is conditional on the version that was read.
// Nothing is stored about an undo in progress, because planning again yields exactly the remaining writes.
//
//	selection.go  which changes are meant
//	history.go    their net effect, and whether they reach beyond the directory
//	moves.go      which of their keys came from beyond it
//	queues.go     what a range leaves alone
//	pages.go      reading them from v2's list of changes
//	present.go    the present state of their keys
//	plan.go       the rules
//	steps.go      the order of the writes
//	batch.go      their operations, and how many fit into a batch
package undo

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/util/shell"
)

// Request says what to revert.
type Request struct {
	Layout    Layout
	Root      string // only keys at and below it are reverted; Layout.All means the whole change
	Selection Selection

	// WithoutTTL also restores keys whose directory had a TTL and is gone. That directory becomes permanent.
	// Directories inside it that had their own TTL stay deleted.
	WithoutTTL bool
	// DeleteAdded reverts the keys that would otherwise be Plan.Kept or Plan.Moved.
	DeleteAdded bool

	// MayRead is for a Source whose History returns more than the caller may read. It may be nil.
	MayRead func(changelist.Edit) bool
	// Reserve is told the memory that each key needs, and can refuse it. It may be nil.
	Reserve func(bytes int) error
}

// Source reads the keys of a cluster. Its reads must see every acknowledged write.
type Source interface {
	// History visits the selected changes at and below a root. It may pass one change in several parts. The edits
	// of each key must come in order, either oldest first or newest first.
	History(ctx context.Context, q Query, visit func(changelist.Row) error) (Coverage, error)
	// Walk visits the present nodes at and below root, including hidden ones. A missing root is not an error.
	Walk(ctx context.Context, root string, visit func(Node)) error
	// Lookup returns a node as it was right after an index, or as it is now if that is 0. It returns nil if the node
	// did not exist, or if that is no longer known.
	Lookup(ctx context.Context, key string, at uint64) (*Node, error)
	// IsDenied reports whether one of the other methods has failed for lack of a permission.
	IsDenied(err error) bool
}

// Query is the argument of Source.History.
type Query struct {
	Root      string
	Selection Selection
	KeysOnly  bool // the values are not needed

	// Visited is a root that an earlier query has covered, or "". The keys below it may be left out if the caller
	// may read them all.
	Visited string
}

// Coverage says what Source.History may have missed.
type Coverage struct {
	Since     uint64    // changes up to this index may be missing
	SinceTime time.Time // zero if unknown
	Busy      []string  // keys that change too often to have a past, and may have been part of a change
	Unseen    bool      // an index without a known change may have changed keys that have no past
	Filtered  bool      // only the keys that the caller may read were searched

	Inside *InsideBatchError // set if the selection ends in the middle of a batch
}

// Node is a version of a key or a directory.
type Node struct {
	Key   string
	Value string // any bytes
	Dir   bool
	TTL   int64  // seconds left, and at least 1 if the node has a TTL
	Lease int64  // only in v3
	Index uint64 // modifiedIndex, or mod_revision
}

func (n *Node) expires() bool { return n.TTL > 0 || n.Lease != 0 }

// ErrNoChange means that none of the selected indexes has changed a key at or below the root.
var ErrNoChange = errors.New("there is no such change")

// ErrUnreadable means that a whole change was requested, and that the caller may not read all of it.
var ErrUnreadable = errors.New("the change has keys that the user may not read")

// GoneError means that the history no longer reaches back to a selected index.
type GoneError struct {
	Index uint64
	Coverage
}

func (*GoneError) Error() string { return "the change is older than the history" }

// TooLargeError means that a change has deleted more than a list of changes can hold. Nothing is reverted, because
// the writes for one part could push the remainder out of the history, from which a rollback can still read it.
type TooLargeError struct {
	Dirs   []string // that the change has deleted
	Before uint64   // the last index at which they existed
}

func (e *TooLargeError) Error() string {
	var commands []string
	for _, dir := range e.Dirs {
		commands = append(commands, fmt.Sprintf("witanctl rollback %s %d", shell.Quote(dir), e.Before))
	}
	return "nothing was changed, because the change has deleted too much for one undo; the history still has all values, so restore them with: " +
		strings.Join(commands, " && ")
}
