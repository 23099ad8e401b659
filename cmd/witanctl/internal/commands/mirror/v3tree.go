package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// v3tree is the v3 API as the destination of a tree. A file becomes the key base + path, and a directory
// becomes nothing. Each node with a TTL has a lease, and a key is on the one that ends first among
// its own and those of its directories.
type v3tree struct {
	*v3side // its prefix is base + "/"
	copier  *copier
	base    string // the key of PREFIX itself, which may be a file
	// ownsBase says that base is a key that the user may read. A role for the prefix /app/ does not cover /app.
	ownsBase bool

	mu     sync.Mutex // held while keys are written, so that none lands on a lease that is being replaced
	timers map[string]*timer
}

func newV3Tree(c *copier, prefix string) *v3tree {
	base := strings.TrimSuffix(prefix, "/")
	return &v3tree{v3side: &v3side{role: destinationRole, prefix: base + "/"}, copier: c, base: base, timers: map[string]*timer{}}
}

func (f *v3tree) probe(ctx context.Context) error {
	if f.base == "" {
		return nil
	}
	_, err := f.get(ctx, f.base)
	if f.ownsBase = err == nil; errors.Is(err, rpctypes.ErrPermissionDenied) {
		return nil
	}
	return err
}

// absolute returns base for "/", and base + "/" for "", which no tree has but v3 may.
func (f *v3tree) absolute(key string) string {
	switch key {
	case "/":
		return f.base
	case "":
		return f.prefix
	}
	return f.base + key
}

func (f *v3tree) relative(key []byte) string {
	switch string(key) {
	case f.base:
		return "/"
	case f.prefix:
		return ""
	}
	return string(key[len(f.base):])
}

// below returns the prefix of the keys in a directory.
func (f *v3tree) below(dir string) string { return f.absolute(dir) + "/" }

func (*v3tree) takesHidden() bool { return true }

// wake has nothing to do: gRPC's pings find a frozen member.
func (*v3tree) wake(context.Context) error { return nil }

func (f *v3tree) lookUp(ctx context.Context, key string) (*node, error) {
	kv, err := f.get(ctx, f.absolute(key))
	if kv == nil {
		return nil, err
	}
	n := &node{key: key, value: string(kv.Value), lease: kv.Lease, modified: uint64(kv.ModRevision)}
	if kv.Lease == 0 {
		return n, nil
	}
	r, err := f.timeToLive(ctx, kv.Lease, false)
	n.deadline = time.Now().Add(time.Duration(r.GetTTL()) * time.Second)
	return n, err
}

// walk shows a lease as the deadline of its keys.
func (f *v3tree) walk(ctx context.Context, hidden bool, visit func(*node)) (uint64, error) {
	return f.walkBelow(ctx, "/", hidden, visit)
}

func (f *v3tree) walkBelow(ctx context.Context, dir string, hidden bool, visit func(*node)) (uint64, error) {
	leased := map[int64][]*node{}
	add := func(kv *mvccpb.KeyValue) {
		n := &node{key: f.relative(kv.Key), value: string(kv.Value), modified: uint64(kv.ModRevision)}
		if kv.Lease != 0 {
			leased[kv.Lease] = append(leased[kv.Lease], n)
		}
		if hidden || !isHidden(n.key) { // else another run copies it
			visit(n)
		}
	}
	if dir != "/" || f.ownsBase {
		if kv, err := f.get(ctx, f.absolute(dir)); err != nil {
			return 0, err
		} else if kv != nil {
			add(kv)
		}
	}
	for kv, err := range f.scan(ctx, f.below(dir), 0) {
		if err != nil {
			return 0, err
		}
		add(kv)
	}
	err := inParallel(slices.Collect(maps.Keys(leased)), func(id int64) error {
		r, err := f.timeToLive(ctx, id, false)
		for _, n := range leased[id] {
			n.deadline = time.Now().Add(time.Duration(r.GetTTL()) * time.Second)
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return f.index(ctx)
}

// lineage returns a key and its directories.
func lineage(key string) []string {
	keys := []string{key}
	for len(key) > 1 {
		key = path.Dir(key)
		keys = append(keys, key)
	}
	return keys
}

// view returns the files, each with the first deadline of its own and its directories'.
func (*v3tree) view(source tree) tree {
	files := tree{}
	for key, n := range source {
		if n.dir {
			continue
		}
		file := &node{key: key, value: n.value, modified: n.modified}
		for _, owner := range lineage(key) {
			if o := source[owner]; o.expires() && (!file.expires() || o.deadline.Before(file.deadline)) {
				file.deadline = o.deadline
			}
		}
		files[key] = file
	}
	return files
}

func (f *v3tree) prepare(ctx context.Context, source tree, changes []change) error {
	if n := source["/"]; n != nil && !n.dir && f.base == "" {
		return errors.New("PREFIX is a file, and would have no name at the destination; choose another --to-prefix")
	}
	clear(f.timers)
	for key, n := range source {
		if n.expires() {
			f.timers[key] = &timer{node: n}
		}
	}
	for i, c := range changes {
		if c.node != nil {
			changes[i].node = source[c.key] // with its own TTL, not that of the view
		}
	}
	return f.warnOfLimits(ctx, f.copier, source)
}

// warnOfLimits names the empty directories, of which nothing arrives.
func (f *v3tree) warnOfLimits(_ context.Context, c *copier, source tree) error {
	var empty []string
	for key, n := range source {
		if n.dir && !n.parent && key != "/" {
			empty = append(empty, fmt.Sprintf("%q", f.absolute(key)))
		}
	}
	if slices.Sort(empty); len(empty) > 0 {
		const named = 10
		list := strings.Join(empty[:min(len(empty), named)], ", ")
		if len(empty) > named {
			list += " and " + cli.Count(len(empty)-named, "other")
		}
		c.warnOncef("Warning: v3 has no directories, so the empty ones are left out: %s.", list)
	}
	return nil
}
