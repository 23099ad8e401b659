package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// Each change guards its own key. That is not enough for two deployments to end as if one ran after the other: a plan
// also relies on the keys that already have their wanted values, and on the absence of keys that it would remove.

// maxGuardedKeys is the most that any batch can guard one by one.
const maxGuardedKeys = 1000

// readSet records what a plan relies on.
type readSet struct {
	layout treefile.Layout
	prune  bool

	kept    []treefile.Node // keys that have their wanted values, without those values
	tooMany bool            // kept lacks some

	root  kvclient.Prefix
	lists map[string]*kvclient.Prefix // the outermost, by their text
	locks map[string]bool             // v3: the prefixes of contenders
}

func newReadSet(wanted *treefile.Tree, prune bool) *readSet {
	r := &readSet{layout: wanted.Layout, prune: prune, lists: map[string]*kvclient.Prefix{}, locks: map[string]bool{}}
	r.root.Text = treefile.Below(wanted.Root)
	for _, list := range wanted.Lists() {
		if _, nested := wanted.ListOf(list); nested {
			continue
		}
		if r.layout == treefile.V2 { // it can check only whole directories
			list = parentPrefix(list)
		}
		r.lists[list] = &kvclient.Prefix{Text: list}
	}
	return r
}

func parentPrefix(key string) string { return key[:strings.LastIndexByte(key, '/')+1] }

// add takes a current node. kept says that it is as wanted.
func (r *readSet) add(n treefile.Node, kept bool) {
	isLock := isContender(&n)
	if isLock && r.layout == treefile.V3 {
		r.locks[parentPrefix(n.Key)] = true
	}
	if n.Dir || (isLock && r.layout == treefile.V2) {
		return
	}
	note := func(p *kvclient.Prefix) {
		p.Keys++
		p.Index = max(p.Index, n.Index)
	}
	if strings.HasPrefix(n.Key, r.root.Text) {
		note(&r.root)
	}
	for i := 0; len(r.lists) > 0 && i < len(n.Key); i++ {
		if opens := n.Key[i] == '/' || n.Key[i] == '['; opens && r.lists[n.Key[:i+1]] != nil {
			note(r.lists[n.Key[:i+1]])
		}
	}
	switch {
	case !kept || isLock:
	case len(r.kept) == maxGuardedKeys:
		r.tooMany = true
	default:
		r.kept = append(r.kept, treefile.Node{Key: n.Key, Index: n.Index})
	}
}

// Guards returns the ways of guarding a plan from Compare, the strongest first. The later ones are for a server that
// cannot check the earlier ones, and the last is empty.
func (p *Plan) Guards() []kvclient.Guard {
	r := p.read
	var lists []kvclient.Prefix
	for _, text := range slices.Sorted(maps.Keys(r.lists)) {
		lists = append(lists, *r.lists[text])
	}
	root := []kvclient.Prefix{r.root}
	root[0].Locks = p.lockPrefixes()

	var guards []kvclient.Guard
	withKeys := func(prefixes []kvclient.Prefix) {
		if !r.tooMany {
			guards = append(guards, kvclient.Guard{Keys: r.kept, Prefixes: prefixes})
		}
	}
	switch {
	case r.layout == treefile.V2:
		guards = append(guards, kvclient.Guard{Prefixes: root})
		withKeys(lists)
	case r.prune:
		withKeys(root)
		guards = append(guards, kvclient.Guard{Prefixes: root})
	default:
		withKeys(lists)
		guards = append(guards, kvclient.Guard{Prefixes: lists})
	}
	return append(guards, kvclient.Guard{})
}

// lockPrefixes returns the prefixes of v3's locks below the root in which no key is wanted.
func (p *Plan) lockPrefixes() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.read.locks)), func(lock string) bool {
		i, _ := p.wanted.Find(lock)
		isWanted := i < p.wanted.Len() && strings.HasPrefix(p.wanted.At(i).Key, lock)
		return isWanted || len(lock) <= len(p.read.root.Text)
	})
}
