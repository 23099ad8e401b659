package kvclient

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// ErrTooLarge says that changes do not fit into one batch.
var ErrTooLarge = errors.New("too large for one atomic batch")

// ErrSeveralGroups says that changes cannot be in one batch because of their keys.
var ErrSeveralGroups = errors.New("the keys are in different groups")

// ErrChanged says that a node is not as it was when it was read.
var ErrChanged = errors.New("was changed meanwhile")

const (
	// maxBatchBytes is v2's default limit, and below v3's. A lower one is found by trying.
	maxBatchBytes = 1 << 20
	// maxAtomicChanges is more than any server takes in one batch.
	maxAtomicChanges = 100_000
)

// Change adds, replaces or removes one node, on the condition that it still has the index of Old. It
// never turns a key into a directory or back; that takes two changes.
type Change struct {
	Old *treefile.Node `json:"old,omitempty"` // nil if it is added
	New *treefile.Node `json:"new,omitempty"` // nil if it is removed

	// Implied marks a new directory that the next changes create on their way. It is not written
	// itself, since a role such as /app/* does not allow that for /app.
	Implied bool `json:"-"`
	// Requires is a directory of v2 that must still exist when a node is added, or ""; see undo.Step.
	Requires string `json:"-"`
}

// Key returns the key of the node.
func (c Change) Key() string {
	if c.New != nil {
		return c.New.Key
	}
	return c.Old.Key
}

// Destroys reports whether the change removes a node or overwrites a different value.
func (c Change) Destroys() bool { return c.Old != nil && (c.New == nil || c.New.Value != c.Old.Value) }

// writer is the part of a Client that Apply uses.
type writer interface {
	// limits returns the size of a batch that a server with default settings takes.
	limits() batchLimits
	// send makes all changes or none, and returns the indexes of their events. Those are 0 if nothing had to be written.
	send(ctx context.Context, changes []Change, guard Guard) (undo.Span, error)
	// check returns an error if the server would reject a change for its size or for the user's roles.
	check(ctx context.Context, changes iter.Seq[Change]) error
}

// batchLimits say where a batch ends.
type batchLimits struct {
	maxOps int
	// fit returns how many of the first changes probably fit into a batch of maxOps, and at least one.
	fit func(changes []Change, maxOps int) int
}

// ApplyOptions are the options of Apply. Each may be nil.
type ApplyOptions struct {
	// Guards, the strongest first, are for changes that fit into one batch. Those are then made as a whole, or the
	// error is a *RacedError.
	Guards []Guard
	// MaySkip says whether the other changes are made after this one has met ErrChanged.
	MaySkip func(Change) bool
	// BeforeSplit is called before the first write, if the changes take several batches.
	BeforeSplit func() error
	// Progress is called after each batch.
	Progress func(done int)
	// Wrote is told the indexes of the events of each batch.
	Wrote func(undo.Span)
}

// Apply makes the changes in order, in as few batches as it can, and returns how many are known to be made.
// If they need several batches, it first checks that the server's limits and the user's roles allow all of them.
// If it reaches the end but has skipped some, the error is a *SkippedError.
func Apply(ctx context.Context, s Client, changes iter.Seq[Change], o ApplyOptions) (done int, err error) {
	if len(o.Guards) > 0 {
		if done, err := applyWhole(ctx, s, changes, o.Guards); !errors.Is(err, ErrTooLarge) {
			return done, err
		}
	}
	checked := false
	sender := skipper{client: s, wrote: o.Wrote, maySkip: o.MaySkip, changed: map[string]bool{}}
	err = inBatches(changes, s.limits(), func(batch []Change, last bool) error {
		if !checked && !last {
			err := s.check(ctx, changes)
			if err == nil && o.BeforeSplit != nil {
				err = o.BeforeSplit()
			}
			if err != nil {
				return err
			}
			checked = true
		}
		made, err := sender.send(ctx, batch)
		if done += made; err == nil && o.Progress != nil {
			o.Progress(done)
		}
		return err
	})
	if err == nil && len(sender.skipped.Keys) > 0 {
		err = &sender.skipped
	}
	return done, err
}

// ApplyAtomically makes all changes or none.
func ApplyAtomically(ctx context.Context, s Client, changes iter.Seq[Change]) error {
	var batch []Change
	for change := range changes {
		if batch = append(batch, change); len(batch) > maxAtomicChanges {
			return ErrTooLarge
		}
	}
	_, err := s.send(ctx, batch, Guard{})
	return err
}

// batcher cuts changes into batches, and learns from the rejected ones.
type batcher struct {
	batchLimits
	limit   int  // changes
	grouped bool // a batch must stay below one top-level directory
}

// inBatches calls send with batches within the limits, and again with smaller ones if
// it returns ErrTooLarge or ErrSeveralGroups.
func inBatches(changes iter.Seq[Change], limits batchLimits, send func(batch []Change, last bool) error) error {
	b := batcher{batchLimits: limits, limit: limits.maxOps}
	var pending []Change
	sendNext := func(ended bool) error {
		batch := b.next(pending)
		switch err := send(batch, ended && len(batch) == len(pending)); {
		case errors.Is(err, ErrSeveralGroups) && !b.grouped:
			b.grouped = true
		case errors.Is(err, ErrTooLarge) && len(batch) > 1:
			b.limit = len(batch) / 2
		case err != nil:
			return err
		default:
			pending, b.limit = slices.Delete(pending, 0, len(batch)), min(b.limit+b.limit/4+1, b.maxOps)
		}
		return nil
	}
	for change := range changes {
		for pending = append(pending, change); len(pending) > b.maxOps; {
			if err := sendNext(false); err != nil {
				return err
			}
		}
	}
	for len(pending) > 0 {
		if err := sendNext(true); err != nil {
			return err
		}
	}
	return nil
}

// next returns the first changes that probably fit into a batch, and at least one.
func (b *batcher) next(pending []Change) []Change {
	changes := pending[:min(len(pending), b.limit)]
	if b.grouped {
		if i := slices.IndexFunc(changes, func(c Change) bool { return topLevel(c) != topLevel(changes[0]) }); i > 0 {
			changes = changes[:i]
		}
	}
	n := b.fit(changes, b.maxOps)
	if 1 < n && n < len(pending) && pending[n-1].Key() == pending[n].Key() { // see undo.Step
		n--
	}
	return changes[:n]
}

func topLevel(c Change) string {
	name, _, _ := strings.Cut(c.Key()[1:], "/")
	return name
}
