package render

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/contender"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/util/hedge"
	"github.com/witan-kv/witan/openapi/client"
)

// source is the keys of one template or command: those at and below some roots.
type source struct {
	space  kvclient.Client
	prefix string // the names in a snapshot are relative to it
	roots  []string

	registry        *registry // only for templates
	skipsContenders bool      // only for env, whose command may take a lock beside its settings

	warnf  warnFunc
	warned string // the last warning, which is not repeated
}

// newSource takes keys that are relative to prefix. The key "" is all of the prefix.
func newSource(space kvclient.Client, warnf warnFunc, prefix string, keys ...string) *source {
	layout := space.Layout()
	src := &source{space: space, prefix: layout.Key(prefix), warnf: warnf}
	for _, key := range keys {
		root := layout.Key(key)
		switch relative := strings.TrimPrefix(root, "/"); {
		case src.prefix == "":
		case relative == "":
			root = src.prefix
		default:
			root = treefile.Below(src.prefix) + relative
		}
		src.roots = append(src.roots, root)
	}
	return src
}

// snapshot is the values of a source at one moment.
type snapshot struct {
	*source
	values  map[string]string // by name
	keys    map[string]string // by name: whose value it is
	leased  map[string]bool   // by name: the key has a lease
	indexes map[string]uint64 // by root: every change up to this index is in values
	found   bool              // at least one root exists; "/" does if it has a child
	clash   string            // a warning about two keys with one name

	lastWrite uint64 // the highest index of a key

	lists map[string]servicelist.List // those that the template has used, by service; "" is all
}

// read reads all roots at one index, so a batch is seen as a whole. Only etcd's v2 cannot do that.
func (src *source) read(ctx context.Context) (*snapshot, error) {
	s, err := src.readAt(ctx, 0)
	if err != nil {
		return nil, err
	}
	return s.alignedTo(ctx, s.newestIndex())
}

func (s *snapshot) newestIndex() uint64 { return slices.Max(slices.Collect(maps.Values(s.indexes))) }

// alignedTo completes a read: it returns the source's keys at an index that is not before any of the snapshot's.
func (s *snapshot) alignedTo(ctx context.Context, index uint64) (*snapshot, error) {
	if slices.Min(slices.Collect(maps.Values(s.indexes))) < index {
		switch aligned, err := s.readAt(ctx, index); {
		case err == nil:
			s = aligned
		case !errors.Is(err, client.ErrNeedsWitan):
			return nil, err
		}
	}
	if s.clash != "" && s.clash != s.warned {
		s.warnf("%s", s.clash)
	}
	s.warned = s.clash
	return s, nil
}

// readAt reads each root, which need not exist, at an index or now.
func (src *source) readAt(ctx context.Context, at uint64) (*snapshot, error) {
	return hedge.Do(ctx, func(ctx context.Context, progress func()) (*snapshot, error) { return src.walk(ctx, at, progress) }, nil)
}

func (src *source) walk(ctx context.Context, at uint64, progress func()) (*snapshot, error) {
	s := &snapshot{source: src, values: map[string]string{}, keys: map[string]string{}, indexes: map[string]uint64{}}
	s.lists, s.leased = map[string]servicelist.List{}, map[string]bool{}
	for _, root := range src.roots {
		index, err := src.space.Walk(ctx, root, kvclient.WalkOptions{At: at, Reached: true}, func(n treefile.Node) error {
			progress()
			return s.add(n)
		})
		if kvclient.IsDenied(err) {
			return nil, fmt.Errorf("%w; the user must be able to read all of %s, or choose a narrower prefix", err, cmp.Or(root, "v3's keys"))
		}
		if err != nil && !kvclient.IsMissing(err) {
			return nil, err
		}
		s.indexes[root] = index
	}
	return s, nil
}

// add takes a node. In v3 an empty value at a key that ends with a slash stands for a directory. Of
// several keys with one name, the one that is spelled so wins, and else the first.
func (s *snapshot) add(n treefile.Node) error {
	if s.skipsContenders && !n.Dir && contender.Is(n.Key, n.TTL, n.Lease) {
		return nil
	}
	if s.found = true; n.Dir || n.Value == "" && strings.HasSuffix(n.Key, "/") {
		return nil
	}
	s.lastWrite = max(s.lastWrite, n.Index)
	name := nameOf(s.relative(n.Key))
	if other, taken := s.keys[name]; taken && other != n.Key {
		kept, dropped := other, n.Key
		if s.relative(n.Key) == name {
			kept, dropped = dropped, kept
		}
		s.clash = fmt.Sprintf("the key %q is left out, because %q is %s too", dropped, kept, name)
		if kept == other {
			return nil
		}
	}
	s.keys[name], s.values[name], s.leased[name] = n.Key, n.Value, n.Lease != 0
	return nil
}

func (src *source) relative(key string) string {
	return strings.TrimPrefix(key, strings.TrimSuffix(src.prefix, "/"))
}

// nameOf returns a key as templates see it: with one slash before each part, as in confd. Unlike there,
// ".." stays, so that who may write below one directory cannot set a value in another.
func nameOf(key string) string {
	return "/" + strings.Join(segments(key), "/")
}

// missing describes a snapshot that has found none of its roots.
func (s *snapshot) missing() error {
	switch roots := slices.Sorted(maps.Keys(s.indexes)); {
	case roots[0] == s.space.Layout().All():
		return errors.New("the cluster has no keys")
	case len(roots) == 1:
		return fmt.Errorf("%s does not exist", roots[0])
	default:
		return fmt.Errorf("none of %s exists", strings.Join(roots, ", "))
	}
}

// awaitChange returns nil when the snapshot may be out of date, or after limit unless that is 0.
func (s *snapshot) awaitChange(ctx context.Context, limit time.Duration) error {
	return awaitAnyChange(ctx, limit, s)
}

// awaitAnyChange is awaitChange for several snapshots.
func awaitAnyChange(ctx context.Context, limit time.Duration, snapshots ...*snapshot) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := make(chan error, 1)
	finish := func(err error) {
		select {
		case first <- err:
		default:
		}
	}
	for _, s := range snapshots {
		for root, index := range s.indexes {
			go func() { finish(s.space.AwaitChange(ctx, root, index)) }()
		}
		for _, l := range s.lists {
			if l.Served() {
				go func() { finish(s.awaitList(ctx, l)) }()
			}
		}
	}
	if limit > 0 {
		defer time.AfterFunc(limit, func() { finish(nil) }).Stop()
	}
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
