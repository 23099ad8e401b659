package plan

import (
	"context"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// LeaveUnknown drops the changes of keys of which one of the trees cannot tell whether they existed.
func (p *Plan) LeaveUnknown(trees ...*treefile.Tree) {
	for _, t := range trees {
		if len(t.Unknown) > 0 {
			p.leave(func(key string) bool { return p.isUnknown(t, key) })
		}
	}
}

func (p *Plan) isUnknown(t *treefile.Tree, key string) bool {
	if _, listed := t.Find(key); listed {
		return false
	}
	for dir := range p.parents(key) {
		if i, listed := t.Find(dir); listed && !t.At(i).Dir { // nothing was below a value
			return false
		}
	}
	return slices.ContainsFunc(t.Unknown, func(top string) bool {
		return treefile.Within(key, top) && (!slices.Contains(t.Expiring, top) || p.expires(key))
	})
}

// expires reports whether key, or a directory above it, has a TTL on either side of the plan.
func (p *Plan) expires(key string) bool {
	for _, k := range slices.AppendSeq([]string{key}, p.parents(key)) {
		for _, t := range [...]*treefile.Tree{p.old, p.wanted} {
			if i, listed := t.Find(k); listed && t.At(i).TTL > 0 {
				return true
			}
		}
	}
	return false
}

// LeaveMisnamed drops the creation of keys that the cluster did not have under that name at the wanted tree's index,
// and returns them. v2's JSON replaces the bytes of a name that is not UTF-8.
func (p *Plan) LeaveMisnamed(ctx context.Context, s kvclient.Client) (keys []string) {
	for c := range p.ByKey() {
		if c.Old == nil && p.wanted.Index != 0 && strings.Contains(c.Key(), "\ufffd") {
			_, err := s.Walk(ctx, c.Key(), kvclient.WalkOptions{At: p.wanted.Index}, func(treefile.Node) error { return errSeen })
			if kvclient.IsMissing(err) {
				keys = append(keys, c.Key())
			}
		}
	}
	if len(keys) > 0 {
		p.leave(func(key string) bool { return slices.Contains(keys, key) })
	}
	return keys
}
