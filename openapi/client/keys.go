package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"
)

// GetOptions are the options of a read. Nil means the zero value.
type GetOptions struct {
	Recursive bool // list all below a directory, not only its children
	Sorted    bool // needed for etcd; witan always sorts
	Quorum    bool // see every write that was acknowledged before

	// The rest is witan only.

	MinIndex uint64 // wait until the member has seen this index
	AtIndex  uint64 // read the state right after this index
	Limit    int    // at most so many nodes, up to 10,000
	MaxBytes int    // end a page at about this size
	After    string // begin after this key
	Depth    int    // with Recursive: so many levels
	KeysOnly bool   // leave out the values
	Hidden   bool   // also list keys that begin with "_"
	Base64   bool   // transfer values as base64, which keeps bytes that are not UTF-8
}

func (o GetOptions) params() params {
	return params{
		"recursive": o.Recursive, "sorted": o.Sorted, "quorum": o.Quorum, "minIndex": o.MinIndex, "atIndex": o.AtIndex,
		"limit": o.Limit, "maxBytes": o.MaxBytes, "after": o.After, "depth": o.Depth,
		"keysOnly": o.KeysOnly, "hidden": o.Hidden, "encoding": encoding(o.Base64),
	}
}

// SetOptions are the options and conditions of a write. Nil means the zero value.
type SetOptions struct {
	TTL       time.Duration // rounded up to seconds; 0 makes the key permanent
	Dir       bool          // write a directory; the value is not used
	Refresh   bool          // set only the TTL and notify no watcher; the value must be empty
	PrevExist *bool         // the key must exist, new(true), or must not, new(false)
	PrevIndex uint64        // if not 0, the key must have this ModifiedIndex
	PrevValue string        // if not empty, the key must have this value
}

// DeleteOptions are the options and conditions of a delete. Nil means the zero value.
type DeleteOptions struct {
	Dir       bool   // allow an empty directory
	Recursive bool   // allow a directory with all below it
	PrevIndex uint64 // if not 0, the key must have this ModifiedIndex
	PrevValue string // if not empty, the key must have this value
}

// CleanKey returns a key as the server shows it: "a//b/" is "/a/b", and "" is
// "/". All methods do this to their keys; no character needs escaping.
func CleanKey(key string) string { return path.Clean("/" + key) }

// Get reads a key or lists a directory. For large directories use [Client.List].
func (c *Client) Get(ctx context.Context, key string, opts *GetOptions) (*Response, error) {
	return c.keyCall(ctx, http.MethodGet, key, orZero(opts).params(), "")
}

// Set writes a key, and creates the directories above it. A condition that is
// not met gives [ErrCompareFailed], [ErrKeyExists] or [ErrKeyNotFound].
func (c *Client) Set(ctx context.Context, key, value string, opts *SetOptions) (*Response, error) {
	o := orZero(opts)
	p := params{"dir": o.Dir, "prevIndex": o.PrevIndex, "prevValue": o.PrevValue}
	if o.PrevExist != nil {
		p["prevExist"] = fmt.Sprint(*o.PrevExist)
	}
	if o.Dir {
		value = ""
	}
	return c.keyCall(ctx, http.MethodPut, key, p, params{"value": value, "ttl": seconds(o.TTL), "refresh": o.Refresh}.encode())
}

// CreateInOrder creates a key in dir whose name sorts after those created
// there before. A ttl of 0 makes it permanent.
func (c *Client) CreateInOrder(ctx context.Context, dir, value string, ttl time.Duration) (*Response, error) {
	return c.keyCall(ctx, http.MethodPost, dir, nil, params{"value": value, "ttl": seconds(ttl)}.encode())
}

// Delete removes a key or a directory.
func (c *Client) Delete(ctx context.Context, key string, opts *DeleteOptions) (*Response, error) {
	o := orZero(opts)
	return c.keyCall(ctx, http.MethodDelete, key, params{"dir": o.Dir, "recursive": o.Recursive, "prevIndex": o.PrevIndex, "prevValue": o.PrevValue}, "")
}

func (c *Client) keyCall(ctx context.Context, method, key string, p params, form string) (*Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, target("/v2/keys"+CleanKey(key), p), strings.NewReader(form))
	if err != nil {
		return nil, err
	}
	if method == http.MethodPut || method == http.MethodPost {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	var r Response
	if r.Header, err = c.exchange(req, &r.Event); err != nil {
		return nil, err
	}
	if r.Node == nil {
		return nil, errNoNode
	}
	r.Index, r.After = indexOf(r.Header), nextPage(r.Header).Get("after")
	return &r, decodeValues(r.Node, r.PrevNode)
}

// nextPage returns the parameters in the Link header, which are empty on the last page.
func nextPage(h http.Header) url.Values {
	link, _, _ := strings.Cut(h.Get("Link"), ">")
	_, query, _ := strings.Cut(link, "?")
	next, _ := url.ParseQuery(query)
	return next
}

// seconds rounds away from 0, so that no TTL becomes "permanent".
func seconds(d time.Duration) int64 {
	if d < 0 {
		return -1 // the server refuses it
	}
	return int64((d + time.Second - 1) / time.Second)
}

func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
