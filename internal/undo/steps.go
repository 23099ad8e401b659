package undo

import (
	"slices"
	"strings"
)

// Step adds, replaces or removes one node, on the condition that it still has the index of Old.
//
// Turning a key into a directory or back takes two adjacent steps. They belong into the same batch, because a later
// plan would take the state between them for a conflict.
type Step struct {
	Old *Node // nil if the node is added
	New *Node // nil if it is removed

	// Implied marks a new directory that the next steps create on their way. It must not be written itself,
	// because a role such as /app/* does not allow that for /app.
	Implied bool
	// Requires is a directory with a TTL above an added node, or "". The batch must check that it still exists.
	// Otherwise the write would create it again, without a TTL.
	Requires string
}

// Key returns the key of the node.
func (s Step) Key() string {
	if s.New != nil {
		return s.New.Key
	}
	return s.Old.Key
}

// Destroys reports whether the step removes a node or overwrites a different value.
func (s Step) Destroys() bool { return s.Old != nil && (s.New == nil || s.New.Value != s.Old.Value) }

// steps orders the writes. Parents are written before their children and removed after them. Removals come last
// unless they are in the way, so that the interrupted undo of a move leaves two copies and not none.
func (p *present) steps() []Step {
	steps := make([]Step, 0, len(p.edits))
	var removals []Step
	for i := 0; i < len(p.entries); i++ {
		en := p.entries[i]
		if en.verdict != revert {
			continue
		}
		if en.edit.Old == nil {
			removals = append(removals, Step{Old: en.now})
			continue
		}
		step := Step{Old: en.now, New: &Node{Key: en.key, Value: en.edit.Old.Value, Dir: en.edit.Old.Dir}}
		if en.removesNode() {
			inTheWay := p.entries[i : i+1]
			if en.now.Dir {
				inTheWay = p.subtree(i)
			}
			for _, gone := range slices.Backward(inTheWay) {
				if gone.now != nil {
					steps = append(steps, Step{Old: gone.now})
				}
			}
			i += len(inTheWay) - 1
			step.Old = nil
		} else if en.now == nil {
			step.Implied = p.isImplied(i)
			step.Requires = en.expiringParent()
		}
		steps = append(steps, step)
	}
	slices.Reverse(removals)
	return append(steps, removals...)
}

// subtree returns the entry at position i and those below it.
func (p *present) subtree(i int) []*entry {
	end := i + 1
	for end < len(p.entries) && Within(p.entries[end].key, p.entries[i].key) {
		end++
	}
	return p.entries[i:end]
}

// isImplied reports whether restoring what is below the missing node at position i creates that node too.
func (p *present) isImplied(i int) bool {
	dir := p.entries[i]
	return dir.edit.Old.Dir && strings.Count(dir.key, "/") < MaxDepth &&
		slices.ContainsFunc(p.subtree(i)[1:], func(en *entry) bool { return en.verdict == revert })
}

// expiringParent returns Step.Requires. A role such as /app/* may list /app but not check it, so a directory counts
// only if the caller can read the one above it.
func (en *entry) expiringParent() string {
	for dir := en.parent; dir != nil; dir = dir.parent {
		checkable := dir.parent != nil && !dir.parent.denied
		if dir.now != nil && dir.now.expires() && checkable {
			return dir.key
		}
	}
	return ""
}
