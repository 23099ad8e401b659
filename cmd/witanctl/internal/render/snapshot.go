package render

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// snapshot is the values at and below some keys, its roots.
type snapshot struct {
	client  *client.Client
	values  map[string]string // by key, without the prefix
	indexes map[string]uint64 // by root: every change up to this index is in values
	found   bool              // at least one root exists; "/" does if it has a child
}

// readSnapshot reads keys, which are relative to prefix. On witan all are read
// at one index, so a batch is seen as a whole.
func readSnapshot(ctx context.Context, c *client.Client, prefix string, keys ...string) (*snapshot, error) {
	s := &snapshot{client: c, values: map[string]string{}, indexes: map[string]uint64{}}
	prefix = strings.TrimSuffix(client.CleanKey(prefix), "/")
	for _, key := range keys {
		root := path.Join(prefix, client.CleanKey(key))
		index, err := s.read(ctx, prefix, root, client.GetOptions{Quorum: true})
		if err != nil {
			return nil, err
		}
		s.indexes[root] = index
	}
	indexes := slices.Sorted(maps.Values(s.indexes))
	newest := indexes[len(indexes)-1]
	if indexes[0] == newest {
		return s, nil
	}
	aligned := &snapshot{client: c, values: map[string]string{}, indexes: s.indexes}
	for root := range s.indexes {
		_, err := aligned.read(ctx, prefix, root, client.GetOptions{Quorum: true, MinIndex: newest, AtIndex: newest})
		if errors.Is(err, client.ErrNeedsWitan) {
			return s, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return aligned, nil
}

// read adds the values of one root, which need not exist, and returns their index.
func (s *snapshot) read(ctx context.Context, prefix, root string, opts client.GetOptions) (index uint64, _ error) {
	opts.Recursive, opts.Base64 = true, true
	index, err := s.client.Walk(ctx, root, &opts, func(n *client.Node) error {
		s.found = s.found || client.CleanKey(n.Key) != "/"
		if !n.Dir {
			s.values[client.CleanKey(strings.TrimPrefix(n.Key, prefix))] = n.Value
		}
		return nil
	})
	if errors.Is(err, client.ErrUnauthorized) {
		return 0, fmt.Errorf("%w; the user must be able to read all of %s, or choose a narrower prefix", err, root)
	}
	if client.IsMissing(err) {
		err = nil
	}
	return index, err
}

// missing describes a snapshot that has found none of its roots.
func (s *snapshot) missing() error {
	switch roots := slices.Sorted(maps.Keys(s.indexes)); {
	case roots[0] == "/":
		return errors.New("the cluster has no keys")
	case len(roots) == 1:
		return fmt.Errorf("%s does not exist", roots[0])
	default:
		return fmt.Errorf("none of %s exists", strings.Join(roots, ", "))
	}
}

// awaitChange returns nil when the snapshot may be out of date, or after limit unless that is 0.
func (s *snapshot) awaitChange(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := make(chan error, len(s.indexes)+1)
	for root, index := range s.indexes {
		go func() { first <- s.awaitRoot(ctx, root, index) }()
	}
	if limit > 0 {
		defer time.AfterFunc(limit, func() { first <- nil }).Stop()
	}
	return <-first
}

// awaitRoot differs from Client.AwaitChange in that it fails when no endpoint
// answers, so that the user hears of it.
func (s *snapshot) awaitRoot(ctx context.Context, root string, index uint64) (err error) {
	reachable := func(err error) bool { return !errors.As(err, new(*client.UnavailableError)) }
	for _, err = range s.client.Watch(ctx, root, &client.WatchOptions{Recursive: true, Since: index + 1, Snapshot: true, Retry: reachable}) {
		break
	}
	return err
}
