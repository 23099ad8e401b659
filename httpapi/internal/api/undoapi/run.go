package undoapi

import (
	"context"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/undo"
)

// maxFutileAttempts is how many plans in a row may fail without getting shorter.
const maxFutileAttempts = 8

// maxSplitSteps bounds the batches of an undo that cannot be atomic anyway, because other writes wait behind each.
const maxSplitSteps = 256

// Keyspace is the keys of one API, with the permissions and the name of the caller.
type Keyspace interface {
	undo.Source
	// Check returns the error for the first step that the caller's permissions or the member's limits do not allow.
	Check(ctx context.Context, steps []undo.Step) error
	// Limits returns the size of a batch that will probably be accepted.
	Limits() undo.Limits
	// Write makes all steps or none, and returns the indexes of their events. It may fail with ErrRaced or ErrSplit.
	Write(ctx context.Context, steps []undo.Step) (undo.Span, error)
}

var (
	// ErrRaced means that the condition of a step has failed.
	ErrRaced = errors.New("a key was changed after it was read")
	// ErrSplit means that a batch was too large, and that Keyspace.Limits are now lower.
	ErrSplit = errors.New("the batch must be split")
)

// Run is one request for an undo.
type Run struct {
	Params
	keys   Keyspace
	memory *budget.Budget
	share  budget.Share
	bytes  int

	change  *undo.Change
	plan    *undo.Plan  // the latest
	made    []undo.Step // or in a dry run, planned
	batches []undo.Span
}

// NewRun returns a Run, which the caller closes after it has responded.
func NewRun(p Params, keys Keyspace, memory *budget.Budget) *Run {
	r := &Run{Params: p, keys: keys, memory: memory, share: memory.Share()}
	r.Reserve = r.reserve
	return r
}

// Close releases the memory of the plan.
func (r *Run) Close() { r.share.Close() }

func (r *Run) reserve(bytes int) error {
	r.bytes += bytes
	if int64(r.bytes) > r.memory.Limit() {
		return r.refuse(tooLarge, "tooLarge", nil, "the change needs more memory than --max-buffer-bytes allows; undo one subdirectory at a time, or use witanctl undo")
	}
	if missing := r.bytes - r.share.Held(); missing > reply.Chunk && !r.share.Take(missing) {
		return budget.ErrExhausted
	}
	return nil
}

// Do plans the undo and makes its writes. The error is a *RefusedError, undo.ErrUnreadable, or that of the Keyspace.
//
// When another client gets between the plan and a write, it plans again. That tells a real conflict from a write of
// the same value, and from a second copy of this request.
func (r *Run) Do(ctx context.Context) (err error) {
	if r.change, err = undo.Find(ctx, r.keys, r.Request); err != nil {
		return r.explain(err)
	}
	var left []undo.Step
	for futile := 0; futile < maxFutileAttempts; {
		if r.plan, err = r.change.Plan(ctx); err != nil {
			return err
		}
		if len(r.plan.Conflicts) > 0 && !r.skipChanged {
			return r.refuseConflicts()
		}
		if r.dryRun {
			r.made = r.plan.Steps
			return nil
		}
		if err := r.checkWhole(); err != nil {
			return err
		}
		if len(r.plan.Steps) < len(left) {
			futile = 0
		}
		if futile >= maxFutileAttempts/2 && r.contestRewritten(left) {
			continue
		}
		if err := r.keys.Check(ctx, r.plan.Steps); err != nil {
			return err
		}
		if left, err = r.write(ctx, r.plan.Steps); !errors.Is(err, ErrRaced) {
			return err
		}
		futile++
	}
	return r.refuse(conflict, "contended", nil, "other clients keep changing these keys; repeat the request")
}

// write makes steps until a batch fails, and returns those that are left.
func (r *Run) write(ctx context.Context, steps []undo.Step) (left []undo.Step, _ error) {
	for len(steps) > 0 {
		limits := r.keys.Limits()
		if len(r.batches) > 0 || limits.Fit(steps) < len(steps) {
			limits.Steps = min(limits.Steps, maxSplitSteps)
		}
		n := limits.Fit(steps)
		events, err := r.keys.Write(ctx, steps[:n])
		if errors.Is(err, ErrSplit) {
			continue
		}
		if err != nil {
			return steps, err
		}
		if events.Last != 0 { // implied directories need no write
			r.batches = append(r.batches, events)
		}
		r.made = append(r.made, steps[:n]...)
		steps = steps[n:]
	}
	return nil, nil
}

// contestRewritten gives up on the keys that have got a new version since an earlier plan, and reports whether
// there are any.
func (r *Run) contestRewritten(earlier []undo.Step) (found bool) {
	versions := map[string]uint64{}
	for _, s := range earlier {
		if s.Old != nil {
			versions[s.Key()] = s.Old.Index
		}
	}
	for _, s := range r.plan.Steps {
		if s.Old != nil && s.Old.Index != versions[s.Key()] {
			r.change.Contest(s.Key())
			found = true
		}
	}
	return found
}

// Found reports whether Do has found the selected changes.
func (r *Run) Found() bool { return r.change != nil }

// Progress returns what must be appended to the text of an error, if some writes were made before it.
func (r *Run) Progress() string {
	if len(r.batches) == 0 {
		return ""
	}
	return fmt.Sprintf("; the undo stopped after %d changes, and repeating the request continues it", len(r.made))
}

// AuditKeys adds the keys that were written to a record.
func (r *Run) AuditKeys(record *access.Record) {
	if record == nil || r.dryRun {
		return
	}
	for _, s := range r.made {
		record.AddRange([]byte(s.Key()), nil)
	}
}
