package client

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"strconv"
	"strings"
)

const defaultPageSize = 1000

// Pages lists a directory in pages of opts.Limit nodes, 1,000 by default. All
// pages show the state at one index. If the history no longer reaches back to
// it, the error is [ErrHistoryCleared]. An error ends the sequence. etcd sends
// everything as one page.
func (c *Client) Pages(ctx context.Context, dir string, opts *GetOptions) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		o := orZero(opts)
		o.Limit, o.Sorted = cmp.Or(o.Limit, defaultPageSize), true
		for {
			page, err := c.Get(ctx, dir, &o)
			if !yield(page, err) || err != nil || page.After == "" {
				return
			}
			o.After, o.AtIndex = page.After, snapshotIndex(page.Header)
			o.MinIndex, o.Quorum = o.AtIndex, false // the next page may come from a member that is behind
		}
	}
}

func snapshotIndex(h http.Header) uint64 {
	index, _ := strconv.ParseUint(nextPage(h).Get("atIndex"), 10, 64)
	return index
}

// List yields each node of [Client.Pages] once, parents first and without
// their Nodes. It leaves out dir itself, unless that is a key with a value.
func (c *Client) List(ctx context.Context, dir string, opts *GetOptions) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		after := orZero(opts).After
		for page, err := range c.Pages(ctx, dir, opts) {
			if err != nil {
				yield(nil, err)
				return
			}
			for n := range page.Node.All() {
				// A page repeats the directories that lead to its first node.
				if n.Dir && (n == page.Node || strings.HasPrefix(after+"/", n.Key+"/")) {
					continue
				}
				flat := *n
				flat.Nodes = nil
				if !yield(&flat, nil) {
					return
				}
			}
			after = page.After
		}
	}
}

// Count returns how many nodes are in a directory, or with opts.Recursive below it. Witan only.
func (c *Client) Count(ctx context.Context, dir string, opts *GetOptions) (int64, error) {
	p := orZero(opts).params()
	p["count"] = true
	var answer struct{ Count int64 }
	err := c.Call(ctx, http.MethodGet, target("/v2/keys"+CleanKey(dir), p), nil, &answer)
	return answer.Count, err
}

// SearchOptions narrow a search. Nil means the zero value.
type SearchOptions struct {
	Prefix     string // the directory to search; the root by default
	In         string // "key", "value" or "both"
	Glob       bool   // the text is a pattern for keys, with * and ?
	IgnoreCase bool
	Limit      int // nodes per request
}

// Search yields the nodes whose key or value contains text, in key order. An
// error ends the sequence. Witan only.
func (c *Client) Search(ctx context.Context, text string, opts *SearchOptions) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		o := orZero(opts)
		p := params{"q": text, "prefix": o.Prefix, "in": o.In, "limit": o.Limit}
		if o.Glob {
			p["match"] = "glob"
		}
		if o.IgnoreCase {
			p["case"] = "ignore"
		}
		for {
			var page struct{ Nodes []*Node }
			req, _ := http.NewRequestWithContext(ctx, http.MethodGet, target("/v2/search", p), nil)
			h, err := c.exchange(req, &page)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, n := range page.Nodes {
				if !yield(n, nil) {
					return
				}
			}
			p["after"], p["atIndex"], p["minIndex"] = nextPage(h).Get("after"), snapshotIndex(h), snapshotIndex(h)
			if p["after"] == "" {
				return
			}
		}
	}
}
