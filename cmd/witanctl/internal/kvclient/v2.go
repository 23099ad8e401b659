package kvclient

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
	"net/http"
	"path"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// v2 is the Client of the v2 API.
type v2 struct{ client *client.Client }

// V2 returns the tree of a cluster.
func V2(c *client.Client) Client { return v2{c} }

func (v2) Layout() treefile.Layout { return treefile.V2 }

func (v2) Close() error { return nil }

func (s v2) ClusterID(ctx context.Context) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/v2/members", nil)
	if err != nil {
		return "", err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return "", err
	}
	return resp.Header.Get("X-Etcd-Cluster-Id"), resp.Body.Close()
}

func (s v2) Get(ctx context.Context, key string) (*treefile.Node, error) {
	r, err := s.client.Get(ctx, key, &client.GetOptions{Quorum: true})
	if errors.Is(err, client.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return new(nodeOf(r.Node)), nil
}

func (s v2) Walk(ctx context.Context, root string, o WalkOptions, visit func(treefile.Node) error) (uint64, error) {
	opts := client.GetOptions{Recursive: true, Hidden: o.Hidden, Quorum: true, AtIndex: o.At, Unknown: o.Unknown, Causes: o.Causes}
	if o.Reached {
		opts.MinIndex = o.At
	}
	each := func(n *client.Node) error {
		if client.CleanKey(n.Key) == "/" {
			return nil
		}
		return visit(nodeOf(n))
	}
	index, err := s.client.Walk(ctx, root, &opts, each)
	if o.OrKey && IsDenied(err) {
		opts.Recursive = false // the server denies that too for a directory
		if index, err := s.client.Walk(ctx, root, &opts, each); !IsDenied(err) {
			return index, err
		}
	}
	return index, err
}

func nodeOf(n *client.Node) treefile.Node {
	node := treefile.Node{Key: n.Key, Value: n.Value, Dir: n.Dir, Index: n.ModifiedIndex}
	if n.Expiration != nil {
		node.TTL = max(n.TTL, 1) // a key that is about to expire must not become permanent
	}
	return node
}

func (s v2) Outline(ctx context.Context, root string, o OutlineOptions) ([]*Entry, error) {
	r, err := s.client.Get(ctx, root, &client.GetOptions{
		Recursive: true, Sorted: true, Depth: o.Depth, KeysOnly: o.KeysOnly, Hidden: o.Hidden, AtIndex: o.At,
		MinIndex: o.MinIndex, Unknown: o.Unknown,
	})
	if err != nil {
		return nil, err
	}
	return []*Entry{entryOf(r.Node)}, nil
}

func entryOf(n *client.Node) *Entry {
	e := &Entry{Node: n, JSON: n}
	for _, child := range n.Nodes {
		e.Children = append(e.Children, entryOf(child))
	}
	return e
}

func (s v2) Search(ctx context.Context, text string, o client.SearchOptions) iter.Seq2[*Entry, error] {
	return convert(s.client.Search(ctx, text, &o), entryOf)
}

func (s v2) IndexAt(ctx context.Context, root string, at time.Time) (uint64, error) {
	return s.client.IndexAt(ctx, root, at)
}

func (s v2) History(ctx context.Context, key string, _ bool) iter.Seq2[Version, error] {
	return convert(s.client.History(ctx, key), func(e *client.Event) Version {
		return Version{
			Index: e.Node.ModifiedIndex, Action: e.Action, Value: e.Node.Value, Time: e.Time, User: e.User, Replaced: e.PrevNode, JSON: e,
			Dir: e.Node.Dir && e.Node.Key == client.CleanKey(key),
		}
	})
}

func (s v2) HistoryStart(ctx context.Context, key string) (*client.HistoryStart, error) {
	return s.client.HistoryStart(ctx, key)
}

// changesPerPage is the most changes that one request asks for.
const changesPerPage = 1000

func (s v2) Changes(ctx context.Context, root string, o client.ChangesOptions) (*client.ChangePage, error) {
	all, limit := &client.ChangePage{}, cmp.Or(o.Limit, math.MaxInt)
	for ; ; o.After = all.Next {
		o.Limit = min(limit-len(all.Changes), changesPerPage)
		page, err := s.client.Changes(ctx, root, &o)
		if err != nil {
			return nil, err
		}
		page.Changes, page.Busy = append(all.Changes, page.Changes...), append(all.Busy, page.Busy...)
		if all = page; all.Next == 0 || len(all.Changes) >= limit {
			return all, nil
		}
	}
}

// convert maps the items of a sequence that an error ends.
func convert[From, To any](items iter.Seq2[From, error], to func(From) To) iter.Seq2[To, error] {
	return func(yield func(To, error) bool) {
		for item, err := range items {
			var converted To
			if err == nil {
				converted = to(item)
			}
			if !yield(converted, err) {
				return
			}
		}
	}
}

func (s v2) AwaitChange(ctx context.Context, root string, index uint64) (err error) {
	const maxRejections = 8 // some seconds of them: a proxy responds even when no member does
	rejections := 0
	began := time.Now()
	broken := false
	reachable := func(err error) bool {
		switch {
		case errors.As(err, new(*client.UnavailableError)):
			return false
		case errors.As(err, new(*client.Error)):
			rejections++
			return rejections < maxRejections
		}
		// The member has failed or lost its quorum. The caller's next read either finds another, or tells the user.
		broken = time.Since(began) > time.Second // limits the rate of those reads
		return !broken
	}
	for _, err = range s.client.Watch(ctx, root, &client.WatchOptions{Recursive: true, Since: index + 1, Snapshot: true, Retry: reachable}) {
		break
	}
	if broken {
		return nil
	}
	return err
}

// v2Scratch is a directory with a TTL.
type v2Scratch struct {
	client *client.Client
	dir    string
	stream bool // not with etcd, where a stream that begins in the history gets only one event
}

func (s v2) Scratch(ctx context.Context, dir string, ttl time.Duration) (Scratch, error) {
	stream, err := s.client.IsWitan(ctx)
	if err == nil {
		_, err = s.client.Set(ctx, dir, "", &client.SetOptions{Dir: true, PrevExist: new(false), TTL: ttl})
	}
	return v2Scratch{client: s.client, dir: dir, stream: stream}, err
}

func (s v2Scratch) Key(ctx context.Context, name, value string) (ScratchKey, error) {
	key := path.Join(s.dir, name)
	first, err := s.client.Set(ctx, key, value, nil)
	return ScratchKey{
		Put: func(ctx context.Context) error {
			_, err := s.client.Set(ctx, key, value, nil)
			return err
		},
		Get: func(ctx context.Context, quorum bool) error {
			_, err := s.client.Get(ctx, key, &client.GetOptions{Quorum: quorum})
			return err
		},
		Watch: func(ctx context.Context) iter.Seq[error] {
			return func(yield func(error) bool) {
				never := func(error) bool { return false }
				for _, err := range s.client.Watch(ctx, key, &client.WatchOptions{Since: first.Node.ModifiedIndex + 1, Stream: s.stream, Retry: never}) {
					if !yield(err) {
						return
					}
				}
			}
		},
	}, err
}

func (s v2Scratch) Remove(ctx context.Context) error {
	_, err := s.client.Delete(ctx, s.dir, &client.DeleteOptions{Recursive: true})
	return err
}
