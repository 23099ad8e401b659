package kvclient

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/witan-kv/witan/internal/undo"
)

// ErrTooLarge says that changes do not fit into one batch.
var ErrTooLarge = errors.New("too large for one atomic batch")

// ErrSeveralGroups says that changes cannot be in one batch because of their keys.
var ErrSeveralGroups = errors.New("the keys are in different groups")

// ErrChanged says that a node is not as it was when it was read.
var ErrChanged = errors.New("was changed meanwhile")

// maxAtomicChanges is more than any server takes in one batch.
const maxAtomicChanges = 100_000

// writer is the part of a Client that Apply uses.
type writer interface {
	// limits returns the size of a batch that a server with default settings takes.
	limits() undo.Limits
	// send makes all changes or none, and returns the indexes of their events. Those are 0 if nothing had to be written.
	send(ctx context.Context, changes []undo.Step, guard Guard) (undo.Span, error)
	// check returns an error if the server would reject a change for its size or for the user's roles.
	check(ctx context.Context, changes iter.Seq[undo.Step]) error
}

// ApplyOptions are the options of Apply. Each may be nil.
type ApplyOptions struct {
	// Guards, the strongest first, are for changes that fit into one batch. Those are then made as a whole, or the
	// error is a *RacedError.
	Guards []Guard
	// MaySkip says whether the other changes are made after this one has met ErrChanged.
	MaySkip func(undo.Step) bool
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
func Apply(ctx context.Context, s Client, changes iter.Seq[undo.Step], o ApplyOptions) (done int, err error) {
	if len(o.Guards) > 0 {
		if done, err := applyWhole(ctx, s, changes, o.Guards); !errors.Is(err, ErrTooLarge) {
			return done, err
		}
	}
	checked := false
	sender := skipper{client: s, wrote: o.Wrote, maySkip: o.MaySkip, changed: map[string]bool{}}
	err = inBatches(changes, s.limits(), func(batch []undo.Step, last bool) error {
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
func ApplyAtomically(ctx context.Context, s Client, changes iter.Seq[undo.Step]) error {
	var batch []undo.Step
	for change := range changes {
		if batch = append(batch, change); len(batch) > maxAtomicChanges {
			return ErrTooLarge
		}
	}
	_, err := s.send(ctx, batch, Guard{})
	return err
}

// inBatches calls send with batches within the limits, and again with smaller ones if
// it returns ErrTooLarge or ErrSeveralGroups.
func inBatches(changes iter.Seq[undo.Step], limits undo.Limits, send func(batch []undo.Step, last bool) error) error {
	limits.Steps = limits.Ops
	var pending []undo.Step
	sendNext := func(ended bool) error {
		batch := pending[:limits.Fit(pending)]
		switch err := send(batch, ended && len(batch) == len(pending)); {
		case errors.Is(err, ErrSeveralGroups) && !limits.OneGroup:
			limits.OneGroup = true
		case errors.Is(err, ErrTooLarge) && len(batch) > 1:
			limits.Steps = len(batch) / 2
		case err != nil:
			return err
		default:
			pending = slices.Delete(pending, 0, len(batch))
			limits.Steps = min(limits.Steps+limits.Steps/4+1, limits.Ops)
		}
		return nil
	}
	for change := range changes {
		for pending = append(pending, change); len(pending) > limits.Ops; {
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
