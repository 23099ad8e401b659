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

// flattened is the v3 API as the destination of a tree. A file becomes the key base + path, and a directory
// becomes nothing. Each node with a TTL has a lease, and a key is on the one that ends first among
// its own and those of its directories.
type flattened struct {
	*v3side // its prefix is base + "/"
	job     *job
	base    string // the key of PREFIX itself, which may be a file
	// ownsBase says that base is a key that the user may read. A role for the prefix /app/ does not cover /app.
	ownsBase bool

	mu     sync.Mutex // held while keys are written, so that none lands on a lease that is being replaced
	timers map[string]*timer
}

func newFlattened(j *job, prefix string) *flattened {
	base := strings.TrimSuffix(prefix, "/")
	return &flattened{v3side: &v3side{role: destinationRole, prefix: base + "/"}, job: j, base: base, timers: map[string]*timer{}}
}

func (f *flattened) probe(ctx context.Context) error {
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
func (f *flattened) absolute(key string) string {
	switch key {
	case "/":
		return f.base
	case "":
		return f.prefix
	}
	return f.base + key
}

func (f *flattened) relative(key []byte) string {
	switch string(key) {
	case f.base:
		return "/"
	case f.prefix:
		return ""
	}
	return string(key[len(f.base):])
}

// below returns the prefix of the keys in a directory.
func (f *flattened) below(dir string) string { return f.absolute(dir) + "/" }

func (*flattened) takesHidden() bool { return true }

// wake has nothing to do: gRPC's pings find a frozen member.
func (*flattened) wake(context.Context) error { return nil }

func (f *flattened) walk(ctx context.Context, hidden bool, visit func(string, *node)) (uint64, error) {
	leased := map[int64][]*node{}
	add := func(kv *mvccpb.KeyValue) error {
		n := &node{value: string(kv.Value)}
		if kv.Lease != 0 {
			leased[kv.Lease] = append(leased[kv.Lease], n)
		}
		if key := f.relative(kv.Key); hidden || !isHidden(key) { // else another run copies it
			visit(key, n)
		}
		return nil
	}
	if f.ownsBase {
		if kv, err := f.get(ctx, f.base); err != nil {
			return 0, err
		} else if kv != nil {
			_ = add(kv) // it never fails
		}
	}
	if err := f.scan(f.prefix, 0).each(ctx, add); err != nil {
		return 0, err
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
func (*flattened) view(source snapshot) snapshot {
	files := map[string]*node{}
	for key, n := range source.nodes {
		if n.dir {
			continue
		}
		file := &node{value: n.value}
		for _, owner := range lineage(key) {
			if o := source.nodes[owner]; o.expires() && (!file.expires() || o.deadline.Before(file.deadline)) {
				file.deadline = o.deadline
			}
		}
		files[key] = file
	}
	return snapshot{source.index, files}
}

func (f *flattened) plan(ctx context.Context, source snapshot, diffs []difference) (changes []change, err error) {
	if n := source.nodes["/"]; n != nil && !n.dir && f.base == "" {
		return nil, errors.New("PREFIX is a file, and would have no name at the destination; choose another --to-prefix")
	}
	clear(f.timers)
	for key, n := range source.nodes {
		if n.expires() {
			f.timers[key] = &timer{node: n}
		}
	}
	for _, d := range diffs {
		c := change{key: d.Key}
		if d.Kind != diffExtra {
			c.node = source.nodes[d.Key]
		}
		changes = append(changes, c)
	}
	return changes, f.warnOfLimits(ctx, f.job, source)
}

// warnOfLimits names the empty directories, of which nothing arrives.
func (f *flattened) warnOfLimits(_ context.Context, j *job, source snapshot) error {
	parents := map[string]bool{"/": true}
	for key := range source.nodes {
		parents[path.Dir(key)] = true
	}
	var empty []string
	for key, n := range source.nodes {
		if n.dir && !parents[key] {
			empty = append(empty, fmt.Sprintf("%q", f.absolute(key)))
		}
	}
	if slices.Sort(empty); len(empty) > 0 {
		const named = 10
		list := strings.Join(empty[:min(len(empty), named)], ", ")
		if len(empty) > named {
			list += " and " + cli.Count(len(empty)-named, "other")
		}
		j.warnOncef("Warning: v3 has no directories, so the empty ones are left out: %s.", list)
	}
	return nil
}

func (f *flattened) has(ctx context.Context, c change) (bool, error) {
	if c.node == nil || c.node.dir || c.node.expires() {
		return false, nil
	}
	kv, err := f.get(ctx, f.absolute(c.key))
	return kv != nil && kv.Lease == 0 && string(kv.Value) == c.node.value, err
}
