package plan

import (
	"context"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// Reversal is the plan that reverts one change, and the keys that it leaves out.
type Reversal struct {
	*Plan
	Conflicts []string // they have changed since, or are in the way; the plan must not be carried out
	Unknown   []string // their earlier values are not known
	Expiring  []string // they had a TTL or a lease before, which has run on since
}

// Revert plans to revert a change at and below root, which must have its values. It is a three-way merge by value:
// a key that is as the change left it is reverted, a key that is as before needs nothing, and any other is a conflict.
// So a second run does nothing, or finishes the first. A directory that the change has added stays if it has got other
// keys since. So does root, which a role such as /app/* may not remove.
func Revert(ctx context.Context, s kvclient.Client, root string, change *client.Change) (*Reversal, error) {
	r := &Reversal{Plan: &Plan{wanted: treefile.New(s.Layout(), root)}}
	now, occupied, err := r.readPresent(ctx, s, change)
	if err != nil {
		return nil, err
	}
	var current, wanted treefile.Builder
	for _, k := range change.Keys {
		switch n := now[k.Key]; {
		case has(n, k.Old), n == nil && k.Old.Dir && k.Old.Expires: // its keys bring an expired directory back
		case !has(n, k.New) && !expired(n, k), occupied[k.Key] && k.Old != nil && !k.Old.Dir:
			r.Conflicts = append(r.Conflicts, k.Key)
		case k.Old == nil:
			if !n.Dir || !occupied[k.Key] && k.Key != root {
				current.Add(*n)
			}
		case k.Old.Unknown:
			r.Unknown = append(r.Unknown, k.Key)
		case k.Old.Expires:
			r.Expiring = append(r.Expiring, k.Key)
		default:
			if wanted.Add(treefile.Node{Key: k.Key, Value: k.Old.Value, Dir: k.Old.Dir}); n != nil {
				current.Add(*n)
			}
		}
	}
	r.Plan = Replace(current.Tree(s.Layout(), root), wanted.Tree(s.Layout(), root))
	return r, nil
}

// readPresent returns the nodes of a change's keys, and the directories that hold other keys. Another key in the
// place of a directory that is needed is a conflict.
func (r *Reversal) readPresent(ctx context.Context, s kvclient.Client, change *client.Change) (now map[string]*treefile.Node, occupied map[string]bool, err error) {
	now, occupied = map[string]*treefile.Node{}, map[string]bool{}
	needed := map[string]bool{}
	for _, k := range change.Keys {
		now[k.Key] = nil
		for dir := range r.parents(k.Key) {
			needed[dir] = needed[dir] || k.Old != nil
		}
	}
	_, err = s.Walk(ctx, r.wanted.Root, kvclient.WalkOptions{Hidden: true, OrKey: true}, func(n treefile.Node) error {
		if _, changed := now[n.Key]; changed {
			now[n.Key] = &n
			return nil
		}
		if needed[n.Key] && !n.Dir {
			r.Conflicts = append(r.Conflicts, n.Key)
		}
		for dir := range r.parents(n.Key) {
			occupied[dir] = true
		}
		return nil
	})
	if kvclient.IsMissing(err) {
		err = nil
	}
	return now, occupied, err
}

// expired reports whether a value is gone after k gave it a TTL. That is k's own effect, and no later change.
// The expiry of a directory has a row of its own, with its keys.
func expired(n *treefile.Node, k client.ChangedKey) bool {
	return n == nil && k.New.Expires && !k.Old.Dir
}

// has reports whether a node is in a state. nil stands for no key.
func has(n *treefile.Node, s *client.KeyState) bool {
	if n == nil || s == nil {
		return n == nil && s == nil
	}
	return *s == client.KeyState{Value: n.Value, Dir: n.Dir, Expires: n.TTL > 0 || n.Lease != 0}
}
