package undo

import (
	"context"
	"slices"
)

// Plan is the writes that revert a change, and the keys that they leave out.
type Plan struct {
	Steps []Step // in the order in which they must be made

	// Conflicts are the keys that have changed since, or that another key is in the way of. The steps leave them
	// alone, so the caller chooses between skipping them and writing nothing.
	Conflicts []string
	// Expiring are the keys that had a TTL, a lease or a directory with a TTL. That time has run on since.
	Expiring []string
	// Unknown are the keys at or below which earlier values were forgotten or evicted.
	Unknown []string
	// Kept are the keys that the change has added, and that stay because some of its old values cannot be restored.
	// If it was a move, they are the only copy.
	Kept []string
	// Moved are the keys that stay because the change has moved their values here from beyond the root, so that they are
	// the only copy. The caller must write nothing if there are any.
	Moved []string

	// Futile says that keys are left out, and that none is reverted, either by the steps or already.
	Futile bool

	// Lapsed says that Request.WithoutTTL would restore some of the expiring keys.
	Lapsed bool
	// Expired is one of the conflicts, or "": a directory that is gone after the change gave it a TTL. Its keys
	// belong to the later change that removed it.
	Expired string
}

// Lossy reports whether the steps would leave a mix of the states before and after the change, because old values are
// lost. The caller must write nothing then, unless the user accepts a partial undo. Conflicts and expiring keys are no
// loss, because they have moved on since the change.
func (p *Plan) Lossy() bool { return len(p.Unknown) > 0 || len(p.Kept) > 0 }

// verdict is what a plan does with one path.
type verdict int

const (
	keep verdict = iota
	revert
	conflict
	expiring
	lapsed
	unknown
	onlyCopy
	moved
)

// Plan compares the change with the present keys. It may be called again, for example after a write has failed.
func (c *Change) Plan(ctx context.Context) (*Plan, error) {
	p, err := c.readPresent(ctx)
	if err != nil {
		return nil, err
	}
	for _, en := range p.entries {
		en.verdict = p.judge(en)
	}
	if err := p.keepMoved(ctx); err != nil {
		return nil, err
	}
	for _, en := range slices.Backward(p.entries) {
		en.keepIfOccupied()
	}
	plan := &Plan{}
	for _, en := range p.entries {
		switch en.verdict {
		case conflict:
			plan.Conflicts = append(plan.Conflicts, en.key)
			if e := en.edit; e != nil && en.now == nil && isDir(e.Old) && isDir(e.New) && e.New.Expires {
				plan.Expired = en.key
			}
		case expiring, lapsed:
			plan.Expiring = append(plan.Expiring, en.key)
			plan.Lapsed = plan.Lapsed || en.verdict == lapsed && !c.WithoutTTL
		case unknown:
			plan.Unknown = append(plan.Unknown, en.key)
		case onlyCopy:
			plan.Kept = append(plan.Kept, en.key)
		case moved:
			plan.Moved = append(plan.Moved, en.key)
		case keep, revert:
		}
	}
	for index := range c.rows {
		for _, key := range c.expiring[index] {
			if p.byKey[key] == nil {
				plan.Expiring = append(plan.Expiring, key)
			}
		}
	}
	slices.SortFunc(plan.Expiring, ComparePaths)
	plan.Expiring = slices.Compact(plan.Expiring)
	if c.incomplete {
		plan.Unknown = []string{c.Root}
	}
	leftOut := len(plan.Conflicts) + len(plan.Expiring) + len(plan.Unknown) + len(plan.Kept) + len(plan.Moved) + len(c.Busy) + len(c.Spared)
	plan.Futile = leftOut > 0 && !slices.ContainsFunc(p.entries, (*entry).endsReverted)
	plan.Steps = p.steps()
	return plan, nil
}

// judge decides on one path. The directories above it must have their verdicts.
func (p *present) judge(en *entry) verdict {
	e := en.edit
	switch {
	case e == nil && en.needed != 0 && !en.lapsed && en.staysValue():
		return conflict
	case e == nil, en.asOld:
		return keep
	case e.Old == nil:
		return p.judgeAdded(en)
	case !e.Old.Unknown && en.below(func(dir *entry) bool { return dir.lapsed }):
		return lapsed // writing it would bring its directory back without the TTL
	case en.now == nil && e.Old.Dir && e.Old.Expires:
		return keep // it would have expired anyway
	case e.contested, !en.asNew && !en.hasExpired():
		return conflict
	case e.Old.Unknown:
		return unknown
	case e.Old.Expires:
		return expiring
	case en.below((*entry).staysValue):
		return conflict
	}
	return revert
}

// judgeAdded is judge for a node that the change has added, and that still exists.
func (p *present) judgeAdded(en *entry) verdict {
	cameWithTTL := func(dir *entry) bool {
		return dir.edit == nil && dir.now != nil && dir.now.expires() && dir.now.Index >= p.first
	}
	switch {
	case (!p.WithoutTTL || p.anyLapsed) && en.below(cameWithTTL):
		return expiring // after a move this is the only copy, since the original is not restored
	case en.edit.contested, !en.asNew:
		return conflict
	case en.now.Dir && en.key == p.Root:
		return keep // a role such as /app/* may not remove /app
	case !en.now.Dir && p.lacksValues && !p.DeleteAdded:
		return onlyCopy
	}
	return revert
}

// keepIfOccupied prevents the removal of a directory in which something stays. It must see children before parents.
func (en *entry) keepIfOccupied() {
	if en.occupied && en.removesNode() {
		en.verdict = keep
		if en.edit.Old != nil { // a value cannot take its place
			en.verdict = conflict
		}
	}
	if en.parent != nil && (en.occupied || en.now != nil && !en.removesNode()) {
		en.parent.occupied = true
	}
}

// endsReverted reports whether the plan leaves a node as it was before the change. A directory that only comes or
// goes does not count.
func (en *entry) endsReverted() bool {
	if en.edit == nil || en.edit.OnlyDir() && en.edit.Action() != "change" {
		return false
	}
	return en.asOld || en.verdict == revert
}

// below reports whether some directory above en matches.
func (en *entry) below(matches func(dir *entry) bool) bool {
	for dir := en.parent; dir != nil; dir = dir.parent {
		if matches(dir) {
			return true
		}
	}
	return false
}

// staysValue reports whether nothing can be written below en.
func (en *entry) staysValue() bool { return en.now != nil && !en.now.Dir && en.verdict != revert }

// removesNode reports whether the present node is deleted, perhaps to make way for one of the other kind.
func (en *entry) removesNode() bool {
	return en.verdict == revert && en.now != nil && (en.edit.Old == nil || en.edit.Old.Dir != en.now.Dir)
}

// hasExpired reports whether a node is gone after the change gave it a TTL. That is the change's own effect, and
// not a conflict. The expiry of a directory is a separate change with its keys, which must be selected too.
func (en *entry) hasExpired() bool {
	e := en.edit
	return en.now == nil && e.New != nil && e.New.Expires && (!isDir(e.Old) || en.needed != 0)
}
