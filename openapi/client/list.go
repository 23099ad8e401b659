package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client/api"
)

const (
	defaultPageSize = 1000

	// maxNestedDepth is the depth from which Walk reads flat pages. A page of a listing repeats all
	// directories above its first node, and encoding/json cannot nest more than 5,000 of them.
	maxNestedDepth = 128
)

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
			o.After, o.AtIndex = page.After, cmp.Or(o.AtIndex, page.Index)
			o.AtTime = time.Time{}
			o.MinIndex, o.Quorum = o.AtIndex, false // the next page may come from a member that is behind
		}
	}
}

// cursorOf returns where the next page begins, or "" on the last page.
func cursorOf(h http.Header) string {
	after, _ := url.PathUnescape(h.Get("X-Witan-After"))
	return after
}

// yieldPage yields the items of a page or its error, and reports whether to go on.
func yieldPage[T any](yield func(*T, error) bool, items []*T, err error) bool {
	if err != nil {
		yield(nil, err)
		return false
	}
	for _, item := range items {
		if !yield(item, nil) {
			return false
		}
	}
	return true
}

// Walk visits each node of [Client.Pages] once, parents first and without their
// Nodes, until visit fails. It returns the index that it has read at, also with
// an error for which [IsMissing] is true.
func (c *Client) Walk(ctx context.Context, dir string, opts *GetOptions, visit func(*Node) error) (index uint64, _ error) {
	index, after := orZero(opts).AtIndex, orZero(opts).After
	for page, err := range c.Pages(ctx, dir, opts) {
		if e, ok := errors.AsType[*Error](err); ok {
			index = cmp.Or(index, e.Index)
		}
		if err != nil {
			return index, err
		}
		index = cmp.Or(index, page.Index)
		for n := range page.Node.All() {
			// A page repeats the directories that lead to its first node.
			if n.Dir && after != "" && (n == page.Node || strings.HasPrefix(CleanKey(after)+"/", n.Key+"/")) {
				continue
			}
			flat := *n
			flat.Nodes = nil
			if err := visit(&flat); err != nil {
				return index, err
			}
		}
		after = page.After
		if o := orZero(opts); o.Recursive && strings.Count(after, "/") > maxNestedDepth {
			o.After, o.AtIndex = after, index
			return index, c.walkFlat(ctx, dir, o, visit)
		}
	}
	return index, nil
}

// walkFlat continues a recursive Walk with a search that every key matches.
func (c *Client) walkFlat(ctx context.Context, dir string, o GetOptions, visit func(*Node) error) error {
	g := o.params()
	for n, err := range c.search(ctx, api.SearchParams{
		Q: "/", In: new(api.SearchParamsInKey), Prefix: new(CleanKey(dir)), Encoding: new(api.SearchParamsEncodingBase64),
		After: g.After, AtIndex: g.AtIndex, MinIndex: g.AtIndex,
		Limit: g.Limit, MaxBytes: g.MaxBytes, Depth: g.Depth, KeysOnly: g.KeysOnly, Hidden: g.Hidden,
	}) {
		if err == nil {
			err = visit(n)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// List yields what [Client.Walk] visits. It leaves out dir itself, unless that is a key with a value.
func (c *Client) List(ctx context.Context, dir string, opts *GetOptions) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		atRoot := orZero(opts).After == ""
		_, err := c.Walk(ctx, dir, opts, func(n *Node) error {
			skip := atRoot && n.Dir
			atRoot = false
			if skip || yield(n, nil) {
				return nil
			}
			return errLoopLeft
		})
		if err != nil && !errors.Is(err, errLoopLeft) {
			yield(nil, err)
		}
	}
}

// Count returns how many nodes are in a directory, or with opts.Recursive below it. Witan only.
func (c *Client) Count(ctx context.Context, dir string, opts *GetOptions) (int64, error) {
	o := orZero(opts)
	p := o.params()
	p.Count = new(true)
	var resp struct{ Count *int64 }
	h, err := c.read(ctx, o.allowPartial(generated(api.NewGetKeyRequest(anyEndpoint, keyParam(dir), p))), &resp)
	o.noteUnknown(h)
	if err == nil && resp.Count == nil {
		err = fmt.Errorf("counting %w", ErrNeedsWitan)
	}
	return orZero(resp.Count), err
}

// SearchOptions narrow a search. Nil means the zero value.
type SearchOptions struct {
	Prefix     string // the directory to search; the root by default
	In         string // "key", "value" or "both"
	Glob       bool   // the text is a pattern for keys, with * and ?
	IgnoreCase bool
	Hidden     bool // also search keys that begin with "_"
	Limit      int  // nodes per request
}

// Search yields the nodes whose key or value contains text, in key order. An
// error ends the sequence. Witan only.
func (c *Client) Search(ctx context.Context, text string, opts *SearchOptions) iter.Seq2[*Node, error] {
	o := orZero(opts)
	return c.search(ctx, api.SearchParams{
		Q:        text,
		Prefix:   new(CleanKey(o.Prefix)),
		In:       optional(api.SearchParamsIn(o.In)),
		Match:    when(o.Glob, api.SearchParamsMatchGlob),
		Case:     when(o.IgnoreCase, api.SearchParamsCaseIgnore),
		Hidden:   optional(o.Hidden),
		Limit:    optional(o.Limit),
		Encoding: new(api.SearchParamsEncodingBase64),
	})
}

// search yields the nodes of all pages of a search.
func (c *Client) search(ctx context.Context, first api.SearchParams) iter.Seq2[*Node, error] {
	return func(yield func(*Node, error) bool) {
		p := new(first)
		for {
			var page struct{ Nodes []*Node }
			h, err := c.read(ctx, generated(api.NewSearchRequest(anyEndpoint, p)), &page)
			if !yieldPage(yield, page.Nodes, cmp.Or(err, decodeValues(page.Nodes...))) || cursorOf(h) == "" {
				return
			}
			p.After, p.AtIndex = new(cursorOf(h)), cmp.Or(p.AtIndex, optionalIndex(indexOf(h)))
			p.MinIndex = p.AtIndex
		}
	}
}
