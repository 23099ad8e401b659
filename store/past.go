package store

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/internal/lasting"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// unknownBytes bounds the names of Tree.Gaps, so that they fit into a header even when they are escaped.
const unknownBytes = 1024

// past turns a view of the present into a view of a subtree at one index before the history. That subtree has the
// present versions that are old enough, and the replaced versions here.
type past struct {
	replaced []mvcc.Mutation // sorted by key
	unknown  []changelist.Gap
	certain  bool // if the top of the subtree has no version, it did not exist
}

// ReadPast is like Read for the tree as it was right after index, which must not be above the frontier. TTLs are
// relative to the current clock. It uses the lasting versions where the history is too short.
// stores has the store of k, or for the root all stores.
//
// The error has code 401 if the past of k is unknown. Without partial it also has that code if a listing
// may lack keys.
func ReadPast(stores []*Store, k Key, recursive bool, index uint64, partial bool) (Reading, *Error) {
	var sources []source
	defer func() {
		for i := range sources {
			sources[i].view.Release()
		}
	}()
	var unknown []changelist.Gap
	for _, s := range stores {
		v, err := s.viewFrom(index)
		if errors.Is(err, mvcc.ErrCompacted) {
			v, err = s.pastView(k, recursive, index, unknownBytes/len(stores))
		}
		if err != nil {
			return Reading{}, s.unreadable(err)
		}
		if sources = append(sources, source{s, v}); v.past != nil {
			unknown = append(unknown, v.past.unknown...)
		}
	}
	s, v := stores[0], &sources[0].view
	n, rejected := s.find(v, k, index)
	cleared := func(format string) *Error {
		return &Error{Code: CodeEventIndexCleared, Cause: fmt.Sprintf(format, k, index), Index: v.head.Frontier}
	}
	switch {
	case rejected != nil && rejected.Code != CodeRaftInternal && v.past != nil && !v.past.certain:
		rejected = cleared("the past of %s at index %d is no longer known")
	case rejected == nil && n.Dir && len(unknown) > 0 && !partial:
		rejected = cleared("the past of some keys in %s at index %d is no longer known; partial=true lists the others")
	}
	if s.counts.read(rejected); rejected != nil {
		return Reading{}, rejected
	}
	r := Reading{Event: &Event{Action: ActionGet, Node: n, Index: index}}
	if n.Dir {
		r.Tree, sources = newTree(sources, k, recursive, index), nil
	}
	return r, nil
}

// Gaps returns, in order, the keys at or below which a tree of ReadPast may lack nodes, each with its worst cause.
// The root has the path "". The nodes that the tree has are right. It must be open.
func (t *Tree) Gaps() (gaps []changelist.Gap) {
	for i := range t.sources {
		if p := t.sources[i].view.past; p != nil {
			gaps = append(gaps, p.unknown...)
		}
	}
	slices.SortFunc(gaps, func(a, b changelist.Gap) int {
		return cmp.Or(strings.Compare(a.Path, b.Path), cmp.Compare(b.Cause, a.Cause))
	})
	return slices.CompactFunc(gaps, func(a, b changelist.Gap) bool { return a.Path == b.Path })
}

// withVersions opens a view, and calls read with the lasting versions of the same moment, if any
// are kept. Writes wait for read, so it must not use the disk.
func (s *Store) withVersions(open func() (view, error), read func(*lasting.Log, *head)) (view, error) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	v, err := open()
	if err == nil && s.keeper.log != nil {
		read(s.keeper.log, &v.head)
	}
	return v, err
}

// pastView returns a view that reads only at index, and only k, its ancestors and its listing.
func (s *Store) pastView(k Key, recursive bool, index uint64, nameBytes int) (view, error) {
	depth := 1
	if recursive {
		depth = math.MaxInt
	}
	var p *past
	v, err := s.withVersions(s.currentView, func(log *lasting.Log, h *head) {
		if index < max(log.Floor(), h.LoadedAt) { // below LoadedAt, clients may have seen another tree
			return
		}
		p = &past{certain: log.KnownFrom(k.path) <= index}
		p.unknown = log.Read(k.path, depth, lasting.Query{Index: index, NameBytes: nameBytes, Found: func(path string, c *lasting.Change) bool {
			p.replaced = append(p.replaced, mvcc.Mutation{Key: treekey.Node(path), Version: mvcc.Version{Index: c.OldIndex, Value: c.Old}})
			return c.Old[0]&recordDir != 0
		}})
	})
	if err != nil {
		return view{}, err
	}
	if v.past = p; p == nil {
		v.Release()
		return view{}, mvcc.ErrCompacted
	}
	slices.SortFunc(p.replaced, func(a, b mvcc.Mutation) int { return strings.Compare(a.Key, b.Key) })
	return v, nil
}

func (p *past) search(key string) (int, bool) {
	return slices.BinarySearchFunc(p.replaced, key, func(m mvcc.Mutation, key string) int { return strings.Compare(m.Key, key) })
}

// getPast is getVisible for a view with a past.
func (v *view) getPast(key []byte, at uint64) (mvcc.Version, bool, error) {
	if i, found := v.past.search(string(key)); found {
		return v.past.replaced[i].Version, true, nil
	}
	version, found, err := v.getVisible(key, v.head.Frontier)
	return version, found && version.Index <= at, err
}

// scanChildren is scanVisible for a part of one directory, also in a view with a past. There it reports newer nodes
// as tombstones, so that the caller can bound its work.
func (v *view) scanChildren(from, to string, at uint64, each func(string, mvcc.Version) bool) error {
	dir := treekey.ParentPath(from)
	if v.past == nil {
		return v.scanVisibleSince(from, to, at, v.head.removals.scanHint(dir, at), each)
	}
	first, _ := v.past.search(from)
	rest, more, now := v.past.replaced[first:], true, v.head.Frontier
	reportBefore := func(key string) {
		for ; more && len(rest) > 0 && rest[0].Key < key; rest = rest[1:] {
			more = each(rest[0].Key, rest[0].Version)
		}
	}
	err := v.scanVisibleSince(from, to, now, v.head.removals.scanHint(dir, now), func(key string, version mvcc.Version) bool {
		if reportBefore(key); more && (len(rest) == 0 || rest[0].Key != key) {
			version.Tombstone = version.Tombstone || version.Index > at
			more = each(key, version)
		}
		return more
	})
	if err == nil {
		reportBefore(to)
	}
	return err
}
