package plan

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"path"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// LeaveExpiring drops the changes of keys that expire in the wanted tree or in the cluster, and returns their number.
// A key expires with its TTL, its lease, or any directory above it. The directories that hold such a key stay.
func (p *Plan) LeaveExpiring(ctx context.Context, s kvclient.Client) (left int, _ error) {
	expiring, err := p.findExpiring(ctx, s)
	if err != nil {
		return 0, err
	}
	return p.leave(func(key string) bool {
		expires := expiring[key]
		for dir := range p.parents(key) {
			expires = expires || expiring[dir]
		}
		return expires
	}), nil
}

// LeaveBelow drops the changes of the spared keys at and below top, and returns their number. A directory there counts
// as spared, unless the plan changes a key below it that is not.
func (p *Plan) LeaveBelow(top string, spared func(key string) bool) (left int) {
	needed := map[string]bool{}
	for c := range p.ByKey() {
		hasValue := !cmp.Or(c.New, c.Old).Dir
		if hasValue && treefile.Within(c.Key(), top) && !spared(c.Key()) {
			needed[c.Key()] = true
			for dir := range p.parents(c.Key()) {
				needed[dir] = true
			}
		}
	}
	return p.leave(func(key string) bool { return treefile.Within(key, top) && !needed[key] })
}

// leave drops the changes of the chosen keys, and of the directories that hold them. It returns the number of those keys.
func (p *Plan) leave(chosen func(key string) bool) (left int) {
	stays := map[string]bool{}
	for c := range p.ByKey() {
		if !chosen(c.Key()) {
			continue
		}
		if !stays[c.Key()] { // a key that becomes a directory has two changes
			left++
		}
		stays[c.Key()] = true
		for dir := range p.parents(c.Key()) {
			stays[dir] = stays[dir] || c.Old != nil
		}
	}
	p.keepOld(stays)
	for i := range p.unchanged {
		p.unchanged[i] = p.unchanged[i] || stays[p.wanted.At(i).Key]
	}
	return left
}

var errSeen = errors.New("the first node was seen")

// findExpiring returns the nodes that have or had a TTL or a lease, with the directories above the root that the user may read.
func (p *Plan) findExpiring(ctx context.Context, s kvclient.Client) (map[string]bool, error) {
	expiring := map[string]bool{}
	note := func(n treefile.Node) {
		if n.TTL > 0 || n.Lease != 0 {
			expiring[n.Key] = true
		}
	}
	for _, tree := range []*treefile.Tree{p.wanted, p.old} {
		for n := range tree.All() {
			note(n)
		}
	}
	for dir := range p.parents(p.wanted.Root) {
		for _, at := range []uint64{p.wanted.Index, 0} {
			_, err := s.Walk(ctx, dir, kvclient.WalkOptions{At: at, Unknown: new([]string)}, func(n treefile.Node) error {
				note(n)
				return errSeen
			})
			if err != nil && !errors.Is(err, errSeen) && !kvclient.IsMissing(err) && !kvclient.IsDenied(err) {
				return nil, err
			}
		}
	}
	return expiring, nil
}

// parents yields the directories above a key, without "/". v3 has none.
func (p *Plan) parents(key string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for dir := path.Dir(key); p.wanted.Layout == treefile.V2 && dir != "/"; dir = path.Dir(dir) {
			if !yield(dir) {
				return
			}
		}
	}
}
