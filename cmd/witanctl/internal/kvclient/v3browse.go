package kvclient

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// errEnough ends a listing whose consumer has left its loop.
var errEnough = errors.New("no more is needed")

// v3JSON is an entry or a version as -o json prints it: as in a dump, with further fields.
type v3JSON struct {
	treefile.DumpNode
	Action      string     `json:"action,omitempty"`
	ModRevision uint64     `json:"modRevision,omitempty"`
	Version     int64      `json:"version,omitempty"`
	Time        *time.Time `json:"time,omitempty"`
	Nodes       []any      `json:"nodes,omitempty"`
}

func v3Entry(n treefile.Node) *Entry {
	e := &Entry{Node: &client.Node{Key: n.Key, Value: n.Value, Dir: n.Dir, TTL: n.TTL, ModifiedIndex: n.Index}}
	if n.TTL > 0 {
		e.Expiration = new(time.Now().Add(time.Duration(n.TTL) * time.Second))
	}
	e.JSON = &v3JSON{DumpNode: treefile.DumpOf(n), ModRevision: n.Index}
	return e
}

// Outline takes each slash for the end of a directory. The key of a directory is without that slash.
func (s *v3) Outline(ctx context.Context, root string, o OutlineOptions) ([]*Entry, error) {
	if o.Depth < 0 {
		return nil, cli.Usagef("--depth must not be negative")
	}
	var tops []*Entry
	prefix := treefile.Below(root)
	top := v3Entry(treefile.Node{Key: strings.TrimSuffix(prefix, "/"), Dir: true})
	_, err := s.Walk(ctx, root, WalkOptions{At: o.At, TTLs: true}, func(n treefile.Node) error {
		if o.KeysOnly {
			n.Value = ""
		}
		if strings.HasPrefix(n.Key, prefix) {
			top.place(n, len(prefix), o.Depth)
		} else {
			tops = append(tops, v3Entry(n))
		}
		return nil
	})
	if len(top.Children) > 0 || root == "" {
		tops = append(tops, top.sorted())
	}
	return tops, err
}

// place adds a key, whose name in e begins at start, with its directories. Keys must come in order: those
// of one directory then follow each other.
func (e *Entry) place(n treefile.Node, start, depth int) {
	for level := 1; depth == 0 || level <= depth; level++ {
		length := strings.IndexByte(n.Key[start:], '/')
		if length < 0 {
			e.Children = append(e.Children, v3Entry(n))
			return
		}
		dir := n.Key[:start+length]
		if last := len(e.Children) - 1; last < 0 || !e.Children[last].Dir || e.Children[last].Key != dir {
			e.Children = append(e.Children, v3Entry(treefile.Node{Key: dir, Dir: true}))
		}
		e, start = e.Children[len(e.Children)-1], len(dir)+1
	}
}

// sorted puts a directory right after the key of the same name, where a-b would come between a and a/.
func (e *Entry) sorted() *Entry {
	slices.SortStableFunc(e.Children, func(a, b *Entry) int { return cmp.Compare(a.Key, b.Key) })
	own := e.JSON.(*v3JSON)
	for _, child := range e.Children {
		own.Nodes = append(own.Nodes, child.sorted().JSON)
	}
	return e
}

// Search reads all keys and compares here, since the API cannot search.
func (s *v3) Search(ctx context.Context, text string, o client.SearchOptions) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		matches, err := newMatcher(text, o)
		if err == nil {
			_, err = s.Walk(ctx, o.Prefix, WalkOptions{}, func(n treefile.Node) (err error) {
				if !matches(n) {
					return nil
				}
				if n.Lease != 0 {
					n.TTL, err = s.timeToLive(ctx, n.Lease)
					n.TTL = max(n.TTL, 1)
				}
				if err == nil && !yield(v3Entry(n), nil) {
					return errEnough
				}
				return err
			})
		}
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	}
}

// newMatcher follows the rules of /v2/search.
func newMatcher(text string, o client.SearchOptions) (func(treefile.Node) bool, error) {
	keys, values := o.In != "value", o.In != "key"
	switch {
	case !slices.Contains([]string{"", "key", "value", "both"}, o.In):
		return nil, cli.Usagef("--in must be key, value or both")
	case text == "":
		return nil, cli.Usagef("the text to search for is empty")
	case o.Glob && (!keys || !utf8.ValidString(text)):
		return nil, cli.Usagef("--glob is for keys, and needs a pattern in UTF-8")
	}
	fold := func(s string) string { return s }
	if o.IgnoreCase {
		fold = strings.ToLower
	}
	text = fold(text)
	matchesKey := func(key string) bool { return keys && strings.Contains(key, text) }
	if o.Glob {
		pattern, err := regexp.Compile(`(?s)^` + strings.NewReplacer(`\\`, `\\`, `\*`, `.*`, `\?`, `.`).Replace(regexp.QuoteMeta(text)) + `$`)
		if err != nil {
			return nil, cli.Usagef("the pattern is too long")
		}
		matchesKey, values = pattern.MatchString, false
	}
	return func(n treefile.Node) bool {
		return matchesKey(fold(n.Key)) || values && strings.Contains(fold(n.Value), text)
	}, nil
}
